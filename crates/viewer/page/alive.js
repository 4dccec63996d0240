// The simulator in the page. It runs a changed scenario, and the page adds the result to its list of runs.

// The program of the worker. It can use nothing else of the page.
function simulate({ data: { module, request } }) {
  const { exports } = new WebAssembly.Instance(module, {});
  const asked = new TextEncoder().encode(request), place = exports.input(asked.length) >>> 0;
  new Uint8Array(exports.memory.buffer, place, asked.length).set(asked);
  const length = exports.run();
  postMessage(new TextDecoder().decode(new Uint8Array(exports.memory.buffer, exports.output() >>> 0, length)));
}

class Simulator {
  // `what` names the change for the reader. The module is compiled when the reader runs something for the first time.
  // Every run has its own worker, so the reader can stop it, and a failed run does not affect later runs.
  static async run({ what, ...request }) {
    Simulator.module ??= through(bytesOf(by("simulator").textContent.trim()), new DecompressionStream("gzip")).arrayBuffer().then((bytes) => WebAssembly.compile(bytes));
    Simulator.program ??= URL.createObjectURL(new Blob([`onmessage = ${simulate}`], { type: "text/javascript" }));
    const module = await Simulator.module, worker = new Worker(Simulator.program);
    // A new run replaces a run that has not ended.
    Simulator.end?.({ problem: "" });
    Simulator.worker = worker;
    by("busy").hidden = false;
    const answer = await new Promise((end) => {
      Simulator.end = end;
      worker.onmessage = ({ data }) => end(JSON.parse(data));
      worker.onerror = (event) => {
        event.preventDefault();
        end({ problem: `The simulator failed (${event.message}). Try this scenario with \`kraftsim run\`.` });
      };
      worker.postMessage({ module, request: JSON.stringify(request) });
    });
    worker.terminate();
    by("busy").hidden = Simulator.worker === worker;
    if (answer.events) return restored(answer);
    throw Object.assign(new Error(answer.problem), { line: answer.line });
  }

  static stop() { Simulator.end({ problem: "You stopped the run." }); }

  // A page that was built without the simulator shows only recorded runs.
  static isHere() { return by("simulator").textContent.trim() !== ""; }
}

// The scenario without the output of its commands, because a changed run prints other output.
function commandsOf(text) {
  return text.split("\n").filter((row) => !row.startsWith("|")).join("\n");
}

// The expectations of a scenario are those of the unchanged run.
function withoutExpectations(text) {
  return commandsOf(text).replace(/^ *expect .*\n/gm, "");
}

function withSeed(text, seed) {
  if (!seed) return text;
  return /^seed /m.test(text) ? text.replace(/^seed .*$/m, `seed ${seed}`) : text.replace(/^(?=controllers )/m, `seed ${seed}\n`);
}

// The scenario with one more command directly after an event. One step of a node can make several events: the command follows all
// of them. If the scenario goes on to its next line at this moment, the command is a plain line, and may take time.
function withCommandAfter(run, place, command) {
  const step = run.steps.slice(0, place + 1).reduce((sum, count) => sum + count, 0);
  // The new command is a step itself, so later steps get the next number.
  const text = run.text.replace(/(?<=^ *after +step +)\d+/gm, (number) => (Number(number) >= step ? Number(number) + 1 : number));
  const rows = text.trimEnd().split("\n"), current = run.commands.findLastIndex(([began]) => began <= place);
  const [next, nextLine] = run.commands[current + 1] ?? [run.events.length, rows.length + 1];
  let last = place;
  while (last + 1 < next && !run.steps[last + 1] && run.events[last + 1][0] === run.events[place][0]) last++;
  if (last + 1 === next && (run.events[next]?.[0] ?? run.simulated) === run.events[last][0]) rows.splice(nextLine - 1, 0, command);
  else rows.splice(run.commands[current][1] - 1, 0, `after step ${step} ${command}`);
  return withoutExpectations(`${rows.join("\n")}\n`);
}

// The request that makes this run again. Only the saved text has the effect of `--seed` and `--wire`.
function requestOf({ file, text, saved, choices, files }) {
  return { file, text: commandsOf(saved?.text ?? text), ...choices, files };
}

function fillChoices() {
  by("release").append(...ABOUT.releases.map((name) => new Option(name, name)));
  for (const id of ["with", "without"]) {
    by(id).append(...ABOUT.quirks.map(([name, summary]) => Object.assign(new Option(name, name), { title: summary })));
  }
}

// The lists say how this run was made.
function showChoices({ choices, text }) {
  by("release").value = choices.release ?? "";
  for (const id of ["with", "without"]) by(id).value = choices[id][0] ?? "";
  by("draft").value = commandsOf(text);
  by("seed").value = "";
  by("seed").placeholder = /^seed (\d+)/m.exec(text)?.[1] ?? "";
}

// What the reader chose, as a request to the simulator.
function chosenRequest(run) {
  const text = by("draft").hidden ? commandsOf(run.text) : by("draft").value;
  // A run can have several bugs, and the list shows the first one.
  const list = (id) => (by(id).value === run.choices[id][0] ? run.choices[id] : [by(id).value].filter(Boolean));
  return { file: run.file, text: withSeed(text, by("seed").value), release: by("release").value || null, with: list("with"), without: list("without"), files: run.files };
}

// A link contains the compressed request.
async function packed(request) {
  const bytes = new Uint8Array(await through(new TextEncoder().encode(JSON.stringify(request)), new CompressionStream("deflate-raw")).arrayBuffer());
  const letters = Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
  return btoa(letters).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

// A short link can unpack to a lot of data.
const MOST_LINK_BYTES = 64 << 20;

async function unpacked(text) {
  let size = 0;
  const limit = new TransformStream({
    transform(bytes, stream) {
      size += bytes.length;
      if (size > MOST_LINK_BYTES) stream.error(); else stream.enqueue(bytes);
    },
  });
  try {
    const { body } = through(bytesOf(text.replaceAll("-", "+").replaceAll("_", "/")), new DecompressionStream("deflate-raw"));
    const request = await new Response(body.pipeThrough(limit)).json();
    return { ...request, what: String(request.what ?? "") };
  } catch {
    throw new Error("The scenario in this link is incomplete, damaged or too large.");
  }
}
