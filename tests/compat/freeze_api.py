#!/usr/bin/env -S python3 -B
"""Prints Rust code that uses all that is newly reachable from the library: freeze_api.py CHECKOUT [model] (see README.md).

It reads the pages of `cargo doc`, the only output of stable Rust in which macros are expanded and types are resolved.
"""

import html
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from earlier import new_api_uses

FACADES = {
    "kraftsim": "kraftsim",
    "simulator": "kraftsim::simulator",
    "releases": "kraftsim::releases",
    "search": "kraftsim::simulator::search",
    "drive": "kraftsim::simulator::drive",
}
# Programs depend on these crates directly.
MODEL = {crate: crate for crate in ("raft_log", "listener", "quorum_controller")}
# Names of other projects have no link in the pages.
PRELUDE = """use {bytes::Bytes, clap::{Args, Command, CommandFactory, FromArgMatches, Parser, Subcommand, ValueEnum}};
use {clap_complete::Shell, proptest::strategy::{Strategy, ValueTree}, serde as serde_core, tracing::subscriber::DefaultGuard};
use {std::mem::forget as is, tracing::level_filters::LevelFilter};
const fn any<T>() -> T { loop {} }"""
# Types in public signatures that a caller cannot name.
UNNAMEABLE = re.compile(
    r"(?<![:\w])(Assignment|CountingArgs|CoverageArgs|Director|ExternalNode|PathArgs|RecordFault|ReleaseSet|ReportArgs|Requirement"
    r"|Seeds|OrdMap<.*?>>|files::collect::\w+|kraftsim::simulator::search::(?:LostRequests|evidence))(?=[>,)])"
)
# A copied page expands this alias, and leaves out its lifetime.
WANT_IN = re.compile(r"dyn std::ops::FnMut\(&str, &disk::tree::Candidate<'_>\) -> disk::tree::(Want|ReadPolicy)(?=\) ->)")
STD_PRELUDE = set("Option Vec String Box Clone Copy Send Sync Eq PartialEq Ord PartialOrd Default From Into Iterator".split())
UNSTABLE_OR_INCIDENTAL = re.compile(r"!|StructuralPartialEq|Freeze|Unpin|UnwindSafe|From<(NodeEndpointData|Requirement)>")


def split(text: str, separator: str = ",") -> list[str]:
    """Splits outside of brackets."""
    parts, depth = [""], 0
    for token in re.findall(r"->|.", text):
        if token == separator and depth == 0:
            parts.append("")
        else:
            parts[-1] += token
        depth += (token in "<([") - (token in ">)]")
    return [part.strip() for part in parts if part.strip()]


def bracketed(text: str, opening: str) -> tuple[str, str]:
    """The content of the brackets with which the text begins, if it does, and the rest."""
    depth = 0
    for token in re.finditer(r"->|.", text if text.startswith(opening) else ""):
        depth += (token[0] in "<([") - (token[0] in ">)]")
        if depth == 0:
            return text[1 : token.start()], text[token.end() :].strip()
    return "", text.strip()


def function(generics: list[str], arguments: str, body: str, bounds: str = "", const: str = "") -> str:
    generics = sorted((split(one, "=")[0] for one in generics), key=lambda one: not one.startswith("'"))
    parameters = f"<{', '.join(generics)}>" if generics else ""
    return f"{{ {const}fn f{parameters}({arguments}) {bounds and f'where {bounds} '}{{ {body} }} }}"


def origin(page: Path) -> tuple[str, str]:
    """The same for all pages of one item: rustdoc copies a page for each re-export from another crate."""
    source = re.search(r'<a class="src" href="[./]*([^"]*?#\d+)', page.read_text())
    return page.name, source[1] if source else str(page)


class Api:
    def __init__(self, docs: Path, roots: dict[str, str]) -> None:
        self.docs = docs
        self.roots = roots
        self.pages: list[Path] = []
        self.taken: set[str] = set()
        self.returned: set[str] = set()
        self.literals: dict[str, str] = {}
        self.reached: dict[Path, Path] = {}
        # Items are named as a caller names them, so that they can move between the crates behind the facades.
        self.public: dict[tuple[str, str], Path] = {}
        for crate in roots:
            for page in sorted((docs / crate).rglob("*.*.html"), key=lambda page: (len(page.parts), page)):
                self.public.setdefault(origin(page), page)

    def path(self, page: Path) -> str:
        crate, *modules, name = page.relative_to(self.docs).parts
        # An example has the name of the crate `scenario`, too.
        root = self.roots.get(crate, "::scenario" if crate == "scenario" else crate)
        return "::".join([root, *modules, *name.split(".")[1:-1]])

    def reach(self, page: Path) -> Path:
        if page not in self.reached:
            self.reached[page] = self.public_page(page.resolve())
        return self.reached[page]

    def public_page(self, page: Path) -> Path:
        if redirect := re.search(r'content="0;URL=(.*?)"', page.read_text()[:600]):
            return self.reach(page.parent / redirect[1])
        page = self.public.get(origin(page), page)
        if page not in self.pages and not UNNAMEABLE.match(f"{self.path(page)},"):
            self.pages.append(page)
        return page

    def code(self, page: Path, markup: str) -> str:
        def resolved(link: re.Match[str]) -> str:
            href, (crate, *modules, name) = link[1], link[2].split("::")
            if crate == "campaign":
                # No facade exports the types of this crate.
                return "_"
            if not href.startswith("http"):
                return self.path(self.reach(page.parent / href))
            if crate not in ("core", "alloc", "std"):
                return f"{crate}::{name}"
            return name if name in STD_PRELUDE else "::".join(["std", *modules[: 2 if "atomic" in modules else 1], name])

        markup = re.sub(r'<div class="code-attribute">.*?</div>|<summary.*?</summary>|ⓘ', "", markup).replace("<div", " <div")
        markup = re.sub(r'<a class="(?:struct|enum|trait|type)" href="([^"]*)" title="\w+ ([^"]*)">\w+</a>', resolved, markup)
        return WANT_IN.sub(r"(\g<0> + '_)", " ".join(html.unescape(re.sub(r"<[^>]*>", "", markup)).split()))

    def find(self, page: Path, pattern: str, text: str) -> list[str]:
        return [self.code(page, found) for found in re.findall(pattern, text, re.S)]

    def module(self, folder: Path) -> Iterator[str]:
        items = json.loads((folder / "sidebar-items.js").read_text().split("=", 1)[1].rstrip(";"))
        names = re.findall(r'id="reexport\.(\w+)', (folder / "index.html").read_text())
        for kind, listed in items.items():
            names += listed
            for name in listed:
                if kind == "mod":
                    yield from self.module(folder / name)
                else:
                    self.reach(folder / f"{kind}.{name}.html")
        path = self.path(folder / "index.html")
        names = sorted({name for name in names if not UNNAMEABLE.match(f"{path}::{name},")})
        yield f"const _: () = {{ use {path}::{{{', '.join(names)}}}; }};"

    def member(self, declaration: str, owner: str, generics: list[str], bounds: str = "") -> str:
        """Calls a function or reads a constant."""
        if constant := re.match(r"pub (?:const|static) (\w+): (.*?)(?: = .*|;)?$", declaration):
            # A list such as `Release::ALL` may grow.
            kind = re.sub(r"^\[(.*); \w+\]$", r"[\1; _]", constant[2])
            return function(generics, "", f"is::<&{kind}>(&{owner}::{constant[1]})", bounds)
        ((const, name, rest),) = re.findall(r"^pub (const )?fn (\w+)(.*)", declaration)
        own, rest = bracketed(rest, "<")
        parameters, rest = bracketed(rest, "(")
        result, _, where = rest.removeprefix("->").partition("where ")
        types = [one.split(": ", 1)[1] if ": " in one else one.replace("self", "Self") for one in split(parameters)]
        self.taken.update(re.findall(r"\w+", parameters))
        self.returned.update(re.findall(r"\w+", result.replace("Self", owner)))
        named = ", ".join(one.removeprefix("const ").split(":")[0] for one in split(own) if not one.startswith("'"))
        call = f"{owner}::{name}{named and f'::<{named}>'}({', '.join(f'a{at}' for at in range(len(types)))})"
        result = result.strip() or "()"
        if re.match(r"impl [\w:]*Iterator<", result) and result.count("impl ") == 1:
            body = f"is::<&dyn {split(result[5:], '+')[0]}>(&{call});"
        else:
            body = f"is::<{'_' if 'impl ' in result else result}>({call});"
        arguments = ", ".join(f"a{at}: {kind}" for at, kind in enumerate(types))
        return function(generics + split(own), arguments, body, ", ".join(split(bounds) + split(where)), const)

    def impls(self, page: Path, text: str) -> Iterator[str]:
        text = re.sub(r'<h2 id="deref-methods.*?(?=<h2 id="trait-impl)', "", text, flags=re.S)
        traits: dict[str, list[str]] = {}
        for block in text.split('<h2 id="blanket-implementations')[0].split('<section id="impl-')[1:]:
            generics, rest = bracketed(self.find(page, r'<h3 class="code-header">impl(.*?)</h3>', block)[0], "<")
            header, _, bounds = rest.partition(" where ")
            if " for " not in header:
                for declaration in self.find(page, r'<h4 class="code-header">(.*?)</h4>', block):
                    yield re.sub(r"\bSelf\b", header, self.member(declaration, f"<{header}>", split(generics), bounds))
            elif all(one.startswith("'") for one in split(generics)) and not UNSTABLE_OR_INCIDENTAL.search(header):
                trait, owner = re.sub(r"'\w+", "'static", re.sub(r"&(?!')", "&'_ ", header)).split(" for ")
                traits.setdefault(owner, []).append(trait)
        for owner, names in traits.items():
            yield function([], "", "", f"{owner}: {' + '.join(names)}")

    def data(self, page: Path, text: str, declaration: str) -> Iterator[str]:
        """Reads each field of a struct, and constructs each variant of an enum."""
        path = self.path(page)
        generics = split(bracketed(re.sub(r"^pub \w+ \w+", "", declaration), "<")[0])
        names = ", ".join(re.findall(r"['\w]+", one.removeprefix("const "))[0] for one in generics)
        owner = f"{path}<{names}>" if names else path
        fields = [one.split(": ", 1) for one in self.find(page, r'<span id="structfield\..*?<code>(.*?)</code>', text)]
        uses = [f"is::<*const {kind}>(&raw const v.{name});" for name, kind in fields]
        if fields and not re.search(r"private field|\b_\b", declaration) and "#[non_exhaustive]" not in text:
            # Flags and rules are fields, and their lists must be able to grow.
            if 'id="impl-Args-for' not in text and not path.endswith("Rules"):
                values = ", ".join(f"{name}: any()" for name, _ in fields)
                self.literals[path] = function(generics, "", f"is::<{owner}>({path} {{ {values} }})")
        for variant in self.find(page, r'<section id="variant\..*?<h3 class="code-header">(.*?)</h3>', text):
            name = re.findall(r"\w+", variant)[0]
            named = [one.split(": ", 1) for one in self.find(page, rf'<span id="variant\.{name}\.field\.\D.*?<code>(.*?)</code>', text)]
            if f"#[non_exhaustive]</div>{name}</h3>" in text:
                # A caller can only match such a variant.
                bindings = "".join(f"{field}, " for field, _ in named)
                reads = " ".join(f"is::<&{kind}>({field});" for field, kind in named)
                uses.append(f"if let {path}::{name} {{ {bindings}.. }} = &v {{ {reads} }}")
                continue
            values = ", ".join(f"any::<{kind}>()" for kind in split(bracketed(variant[len(name) :], "(")[0]))
            braced = ", ".join(f"{field}: any::<{kind}>()" for field, kind in named)
            uses.append(f"v = {path}::{name}{values and f'({values})'}{braced and f' {{ {braced} }}'};")
        if uses:
            yield re.sub(r"\bSelf\b", owner, function(generics, f"mut v: {owner}", "\n        ".join(uses)))

    def trait(self, page: Path, text: str, declaration: str) -> Iterator[str]:
        """Implements a trait twice: with the required items, and with all."""
        text = re.split(r'<h2 id="(?:implementations|trait-implementations|foreign-impls|implementors)"', text)[0]
        required = re.sub(r'<h2 id="provided-.*?(?=<h2 id="required-|\Z)', "", text, flags=re.S)
        # The compiler does not check a bound with `for<'x>` here, so the supertraits need no implementation.
        supertraits = re.findall(r"^pub trait \w+: (.*?) {", declaration)
        bound = f" where for<'x> S: {supertraits[0]}" if supertraits else ""
        for part in dict.fromkeys([required, text]):
            items = self.find(page, r'<h4 class="code-header">(.*?)</h4>', part)
            bodies = [f"{item.split(' = ')[0]} = any();" if item.startswith("const") else f"{item} {{ any() }}" for item in items]
            yield f"{{ struct S; impl {self.path(page)} for S{bound} {{ {' '.join(bodies)} }} }}"

    def item(self, page: Path) -> Iterator[str]:
        text, kind = page.read_text(), page.name.split(".")[0]
        declaration = self.find(page, r'<pre class="rust item-decl"><code>(.*?)</code></pre>', text)[0]
        if kind in ("fn", "constant", "static"):
            yield self.member(declaration, self.path(page.with_name("index.html")), [])
        elif kind in ("struct", "enum"):
            yield from self.data(page, text, declaration)
            yield from self.impls(page, text)
        elif kind == "trait":
            yield from self.trait(page, text, declaration)
        elif kind == "type":
            generics, rest = bracketed(re.sub(r"^pub type \w+", "", declaration), "<")
            yield function(split(generics), f"v: *const {self.path(page)}<{generics}>", f"is::<*const ({rest.strip('=; ')})>(v)")


def all_uses(api: Api) -> Iterator[str]:
    for crate in api.roots:
        yield from api.module(api.docs / crate)
    # The list grows while signatures name more types.
    for page in api.pages:
        yield from (f"const _: () = {UNNAMEABLE.sub('_', use)};" for use in api.item(page))
    # A caller has to write a literal for a struct that functions take and none returns. Other structs may gain fields.
    for path, literal in api.literals.items():
        if path.split("::")[-1] in api.taken - api.returned:
            yield f"const _: () = {literal};"


def main() -> None:
    is_model = sys.argv[2:] == ["model"]
    if len(sys.argv) != 2 + is_model:
        sys.exit(__doc__)
    checkout = Path(sys.argv[1]).resolve()
    uses = list(all_uses(Api(checkout / "target/doc", MODEL if is_model else FACADES)))
    for example in [] if is_model else sorted(checkout.glob("crates/kraftsim/examples/*.rs")):
        uses.append(f"pub mod {example.stem} {{\n{example.read_text()}}}")
    print("// Generated by freeze_api.py. If this does not compile, restore the API: never edit this file.", PRELUDE, sep="\n")
    print(*new_api_uses("\n".join(uses)), sep="\n")


if __name__ == "__main__":
    main()
