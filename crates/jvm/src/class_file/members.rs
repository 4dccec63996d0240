//! Decodes the methods and constants of a class file into a form that can be compared with another compilation.

use std::collections::BTreeMap;

use bytes::Buf as _;
use determinism::Digest;

use super::{MAX_DEPTH, Parser};

const ACC_STATIC: usize = 0x08;
const ACC_PRIVATE: usize = 0x02;
const ACC_BRIDGE: usize = 0x40;
/// For an interface, javac 17 calls these on `Object`, and later versions on the interface.
const OBJECT_METHODS: [(&str, &str); 4] = [
    ("equals", "(Ljava/lang/Object;)Z"),
    ("getClass", "()Ljava/lang/Class;"),
    ("hashCode", "()I"),
    ("toString", "()Ljava/lang/String;"),
];

#[derive(Default)]
pub(crate) struct Members {
    /// The name of the source file, if the class has debug information.
    pub(crate) source_file: Option<String>,
    /// The hashed value of each compile-time constant.
    pub(crate) constants: BTreeMap<String, u64>,
    /// The hashed modifiers and annotations of each member, by name and descriptor. Under the empty name are those of the class,
    /// and its supertypes.
    pub(crate) declarations: BTreeMap<(String, String), u64>,
    /// In the order of the file.
    pub(crate) methods: Vec<Method>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Method {
    pub(crate) name: String,
    pub(crate) descriptor: String,
    pub(crate) access: usize,
    pub(crate) code: Vec<Instruction>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Instruction {
    /// A hash of the opcode and its operands. It omits what an edit elsewhere renumbers, which is in the other fields.
    pub(crate) operation: u64,
    pub(crate) line: Option<u16>,
    pub(crate) flow: Flow,
    /// The indexes of the instructions to which this one can jump.
    pub(crate) targets: Vec<usize>,
    pub(crate) local: Option<Local>,
    /// The name and descriptor of the lambda that this instruction creates or calls.
    pub(crate) lambda: Option<(String, String)>,
    /// The exception handlers that cover this instruction: the hashed type, and the index of the first instruction.
    pub(crate) handlers: Vec<(u64, usize)>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Flow {
    #[default]
    Next,
    Conditional,
    Goto,
    Switch,
    /// A return or a throw.
    Exit,
}

/// An access to the local variable in a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Local {
    Load(usize),
    Store(usize),
}

/// Whether javac or scalac has generated and numbered the method for a lambda.
fn is_lambda(name: &str) -> bool {
    name.starts_with("lambda$") || name.starts_with("$anonfun$")
}

impl Method {
    pub(crate) fn is_lambda(&self) -> bool {
        is_lambda(&self.name)
    }

    /// Whether the method only forwards calls to others, and has no source.
    pub(crate) fn is_forwarder(&self) -> bool {
        self.access & ACC_BRIDGE != 0 || self.name == "$deserializeLambda$"
    }

    pub(crate) fn is_private_or_static(&self) -> bool {
        self.access & (ACC_PRIVATE | ACC_STATIC) != 0
    }

    /// The type in each slot that holds `this` or a parameter. A long and a double take two slots.
    pub(crate) fn parameter_slots(&self) -> Vec<&str> {
        let mut slots = Vec::from_iter((self.access & ACC_STATIC == 0).then_some("this"));
        let (mut rest, _) = self
            .descriptor
            .trim_start_matches('(')
            .split_once(')')
            .unwrap_or_default();
        while !rest.is_empty() {
            let element = rest.trim_start_matches('[');
            let class_end = element.find(';').filter(|_| element.starts_with('L'));
            let length = rest.len() - element.len() + class_end.unwrap_or(0) + 1;
            let (parameter, others) = rest.split_at_checked(length).unwrap_or((rest, ""));
            slots.extend(std::iter::repeat_n(
                parameter,
                if matches!(parameter, "J" | "D") { 2 } else { 1 },
            ));
            rest = others;
        }
        slots
    }
}

type Attributes<'a> = BTreeMap<String, Vec<&'a [u8]>>;

/// A field or a method: its access flags, name, descriptor and attributes.
type Member<'a> = (usize, String, String, Attributes<'a>);

impl Members {
    /// Whether javac has generated the class to number the enum constants in the cases of another one.
    pub(crate) fn is_switch_map(&self) -> bool {
        self.declarations
            .keys()
            .any(|(name, _)| name.starts_with("$SwitchMap$"))
    }

    /// Returns `None` if the file is malformed.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let mut decoder = Decoder {
            parser: Parser::after_constant_pool(bytes)?,
            this_class: 0,
            bootstrap_methods: Vec::new(),
        };
        let access = decoder.parser.read_u16()?;
        decoder.this_class = decoder.parser.read_u16()?;
        let mut supertypes = vec![decoder.parser.read_u16()?];
        supertypes.extend(decoder.repeated(|decoder| decoder.parser.read_u16())?);
        let fields = decoder.repeated(Decoder::member)?;
        let methods = decoder.repeated(Decoder::member)?;
        let attributes = decoder.attributes()?;
        let first = |attributes: &Attributes<'_>, name: &str| u16_at(attributes.get(name)?[0], 0);
        for table in attributes.get("BootstrapMethods").into_iter().flatten() {
            decoder.parser.rest = table;
            decoder.bootstrap_methods = decoder.repeated(|decoder| {
                let handle = vec![decoder.parser.read_u16()?];
                Some(
                    [
                        handle,
                        decoder.repeated(|decoder| decoder.parser.read_u16())?,
                    ]
                    .concat(),
                )
            })?;
        }
        let class = decoder.declaration(access, &supertypes, &attributes)?;
        let mut declarations = BTreeMap::from([(Default::default(), class)]);
        for (access, name, descriptor, attributes) in fields.iter().chain(&methods) {
            if !is_lambda(name) {
                let hash = decoder.declaration(*access, &[], attributes)?;
                declarations.insert((name.clone(), descriptor.clone()), hash);
            }
        }
        let constants = fields.into_iter().filter_map(|(_, name, _, attributes)| {
            Some((name, decoder.hashed(first(&attributes, "ConstantValue")?)?))
        });
        let constants = constants.collect();
        let methods = methods
            .into_iter()
            .map(|(access, name, descriptor, attributes)| {
                let code = match attributes.get("Code") {
                    Some(code) => decoder.code(code[0])?,
                    None => Vec::new(),
                };
                Some(Method {
                    name,
                    descriptor,
                    access,
                    code,
                })
            });
        Some(Members {
            constants,
            declarations,
            methods: methods.collect::<Option<_>>()?,
            source_file: first(&attributes, "SourceFile").and_then(|index| decoder.text(index)),
        })
    }
}

fn u16_at(bytes: &[u8], offset: usize) -> Option<usize> {
    bytes.get(offset..)?.try_get_u16().ok().map(usize::from)
}

/// Like those of [`Parser`], its methods return `None` if the file is malformed.
struct Decoder<'a> {
    parser: Parser<'a>,
    this_class: usize,
    /// For each bootstrap method, the constants of its handle and of its arguments.
    bootstrap_methods: Vec<Vec<usize>>,
}

impl<'a> Decoder<'a> {
    fn repeated<T>(&mut self, read: impl Fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        (0..self.parser.read_u16()?).map(|_| read(self)).collect()
    }

    fn text(&self, index: usize) -> Option<String> {
        Some(String::from_utf8_lossy(self.parser.constants.get(index)?.1).into_owned())
    }

    fn next_text(&mut self) -> Option<String> {
        let index = self.parser.read_u16()?;
        self.text(index)
    }

    /// The index at `offset` in the constant `index`.
    fn follow(&self, index: usize, offset: usize) -> Option<usize> {
        u16_at(self.parser.constants.get(index)?.1, offset)
    }

    fn hashed(&mut self, index: usize) -> Option<u64> {
        self.parser.digest = Digest::new();
        self.parser.constant(index, MAX_DEPTH)?;
        Some(self.parser.digest.value())
    }

    fn attributes(&mut self) -> Option<Attributes<'a>> {
        let mut attributes = Attributes::new();
        for (name, content) in self
            .repeated(|decoder| Some((decoder.next_text()?, decoder.parser.length_prefixed()?)))?
        {
            attributes.entry(name).or_default().push(content);
        }
        Some(attributes)
    }

    fn member(&mut self) -> Option<Member<'a>> {
        Some((
            self.parser.read_u16()?,
            self.next_text()?,
            self.next_text()?,
            self.attributes()?,
        ))
    }

    fn declaration(
        &mut self,
        access: usize,
        types: &[usize],
        attributes: &Attributes<'a>,
    ) -> Option<u64> {
        self.parser.digest = Digest::new();
        self.parser.digest.write_u64(access as u64);
        for index in types {
            self.parser.constant(*index, MAX_DEPTH)?;
        }
        for annotations in attributes
            .get("RuntimeVisibleAnnotations")
            .into_iter()
            .flatten()
        {
            self.parser.rest = annotations;
            self.parser.list(|parser| parser.annotation(MAX_DEPTH))?;
        }
        Some(self.parser.digest.value())
    }

    /// The position in [`OBJECT_METHODS`] of the method to which a constant refers.
    fn object_method(&self, index: usize) -> Option<usize> {
        let name_and_type = self.follow(index, 2)?;
        let part = |offset| self.text(self.follow(name_and_type, offset)?);
        let (name, descriptor) = (part(0)?, part(2)?);
        OBJECT_METHODS
            .iter()
            .position(|method| *method == (&name, &descriptor))
    }

    /// The name and descriptor of the lambda to which a constant refers; `None` for any other constant.
    fn lambda(&self, index: usize) -> Option<(String, String)> {
        const METHOD_HANDLE: u8 = 15;
        let tag = |index: usize| Some(self.parser.constants.get(index)?.0);
        let method = if tag(index)? == METHOD_HANDLE {
            self.follow(index, 1)?
        } else {
            index
        };
        if !matches!(tag(method)?, 10 | 11) || self.follow(method, 0)? != self.this_class {
            return None;
        }
        let name_and_type = self.follow(method, 2)?;
        let part = |offset| self.text(self.follow(name_and_type, offset)?);
        Some((part(0).filter(|name| is_lambda(name))?, part(2)?))
    }

    fn code(&mut self, attribute: &'a [u8]) -> Option<Vec<Instruction>> {
        self.parser.rest = attribute.get(4..)?; // max_stack and max_locals
        let bytes = self.parser.length_prefixed()?;
        let row = |decoder: &mut Self| decoder.parser.rest.split_off(..8);
        let (handlers, attributes) = (self.repeated(row)?, self.attributes()?);
        let tables = attributes.get("LineNumberTable").into_iter().flatten();
        let rows = tables.flat_map(|table| table.get(2..).unwrap_or_default().chunks_exact(4));
        let lines: BTreeMap<usize, u16> = rows
            .map(|mut row| (row.get_u16().into(), row.get_u16()))
            .collect();
        let (mut code, mut offsets) = (Vec::new(), Vec::new());
        self.parser.rest = bytes;
        while !self.parser.rest.is_empty() {
            let offset = bytes.len() - self.parser.rest.len();
            self.parser.digest = Digest::new();
            self.parser.instruction(offset)?;
            let mut instruction =
                self.normalized(&bytes[offset..bytes.len() - self.parser.rest.len()], offset)?;
            instruction.line = lines.range(..=offset).next_back().map(|(_, line)| *line);
            code.push(instruction);
            offsets.push(offset);
        }
        for target in code
            .iter_mut()
            .flat_map(|instruction| &mut instruction.targets)
        {
            *target = offsets.binary_search(target).ok()?;
        }
        for row in handlers {
            let index =
                |at| u16_at(row, at).map(|offset| offsets.partition_point(|other| *other < offset));
            let handler = (
                self.hashed(u16_at(row, 6)?)?,
                index(4).filter(|index| *index < code.len())?,
            );
            for instruction in code.get_mut(index(0)?..index(2)?)? {
                instruction.handlers.push(handler);
            }
        }
        Some(code)
    }

    /// Decodes the instruction that the parser has just hashed. Its targets are offsets in the code.
    fn normalized(&mut self, bytes: &[u8], offset: usize) -> Option<Instruction> {
        let mut instruction = Instruction {
            operation: self.parser.digest.value(),
            ..Instruction::default()
        };
        let (opcode, mut operands) = (bytes[0], &bytes[1..]);
        let mut jumps = Vec::new();
        let words: Vec<u64> = match opcode {
            // The three forms of ldc differ only in the index.
            18 => vec![19, self.hashed(operands[0].into())?],
            19 => vec![19, self.hashed(u16_at(bytes, 1)?)?],
            21..=45 | 54..=78 | 132 | 196 => {
                let (local, words) = local_access(bytes)?;
                instruction.local = Some(local);
                words
            }
            153..=168 | 198..=201 => {
                jumps.push(operands.get_int(operands.len()));
                instruction.flow = if matches!(opcode, 167 | 168 | 200 | 201) {
                    Flow::Goto
                } else {
                    Flow::Conditional
                };
                vec![opcode.into()]
            }
            170 | 171 => {
                instruction.flow = Flow::Switch;
                let table = operands[3 - offset % 4..]
                    .chunks_exact(4)
                    .map(|mut word| i64::from(word.get_i32()));
                // After the default, tableswitch has two bounds and the jumps. lookupswitch has a count, and pairs of key and jump.
                let is_jump = |at: usize| at == 0 || at >= 3 && (opcode == 170 || at % 2 == 1);
                let (offsets, keys): (Vec<_>, Vec<_>) =
                    table.enumerate().partition(|(at, _)| is_jump(*at));
                jumps.extend(offsets.into_iter().map(|(_, jump)| jump));
                let keys = keys.into_iter().map(|(_, key)| key.cast_unsigned());
                std::iter::once(opcode.into()).chain(keys).collect()
            }
            172..=177 | 191 => {
                return Some(Instruction {
                    flow: Flow::Exit,
                    ..instruction
                });
            }
            182..=185 => {
                let method = u16_at(bytes, 1)?;
                instruction.lambda = self.lambda(method);
                match self.object_method(method) {
                    Some(position) if matches!(opcode, 182 | 185) => vec![182, position as u64],
                    _ if instruction.lambda.is_some() => vec![opcode.into()],
                    _ => return Some(instruction),
                }
            }
            186 => self.dynamic_call(u16_at(bytes, 1)?, &mut instruction)?,
            _ => return Some(instruction),
        };
        let targets = jumps
            .into_iter()
            .map(|jump| offset.checked_add_signed(jump.try_into().ok()?));
        instruction.targets = targets.collect::<Option<_>>()?;
        let mut digest = Digest::new();
        for word in words {
            digest.write_u64(word);
        }
        instruction.operation = digest.value();
        Some(instruction)
    }

    /// Hashes an invokedynamic by the content of its bootstrap method, which has the text of a string concatenation.
    fn dynamic_call(&mut self, index: usize, instruction: &mut Instruction) -> Option<Vec<u64>> {
        let mut constants = self.bootstrap_methods.get(self.follow(index, 0)?)?.clone();
        instruction.lambda = constants.iter().find_map(|constant| self.lambda(*constant));
        constants.retain(|constant| self.lambda(*constant).is_none());
        let name_and_type = self.follow(index, 2)?;
        // The type of a lambda's call lists what it captures, which the preceding instructions show.
        constants.push(match instruction.lambda {
            Some(_) => self.follow(name_and_type, 0)?,
            None => name_and_type,
        });
        constants
            .into_iter()
            .map(|constant| self.hashed(constant))
            .collect()
    }
}

/// Splits a load, a store or an iinc, in any of its forms, into the access and the rest.
fn local_access(bytes: &[u8]) -> Option<(Local, Vec<u64>)> {
    let (opcode, slot, mut increment) = match *bytes {
        [short @ 26..=45] => (
            21 + (short - 26) / 4,
            usize::from((short - 26) % 4),
            &[][..],
        ),
        [short @ 59..=78] => (
            54 + (short - 59) / 4,
            usize::from((short - 59) % 4),
            &[][..],
        ),
        [196, opcode, ..] => (opcode, u16_at(bytes, 2)?, &bytes[4..]),
        [opcode, slot, ..] => (opcode, slot.into(), &bytes[2..]),
        _ => return None,
    };
    let local = if (54..=58).contains(&opcode) {
        Local::Store(slot)
    } else {
        Local::Load(slot)
    };
    let increment = if increment.is_empty() {
        0
    } else {
        increment.get_int(increment.len())
    };
    Some((local, vec![opcode.into(), increment.cast_unsigned()]))
}
