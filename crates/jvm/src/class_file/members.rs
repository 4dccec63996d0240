//! Decodes the methods and constants of a class file into a form that can be compared with another compilation.

use std::collections::BTreeMap;
use std::iter::once;
use std::mem::discriminant;

use cafebabe::attributes::{AttributeData, AttributeInfo, BootstrapMethodEntry, CodeData};
use cafebabe::bytecode::Opcode;
use cafebabe::constant_pool::{BootstrapArgument, InvokeDynamic, NameAndType};

use super::hash;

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
    /// Whether the method has source code of its own: it is no lambda, and does not just forward calls to others.
    pub(crate) fn has_own_code(&self) -> bool {
        let is_forwarder = self.access & ACC_BRIDGE != 0 || self.name == "$deserializeLambda$";
        !self.code.is_empty() && !is_lambda(&self.name) && !is_forwarder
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
            let count = if matches!(parameter, "J" | "D") { 2 } else { 1 };
            slots.extend(std::iter::repeat_n(parameter, count));
            rest = others;
        }
        slots
    }
}

impl Members {
    /// Whether javac has generated the class to number the enum constants in the cases of another one.
    pub(crate) fn is_switch_map(&self) -> bool {
        self.declarations
            .keys()
            .any(|(name, _)| name.starts_with("$SwitchMap$"))
    }

    /// Returns `None` if the file is malformed.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let class = cafebabe::parse_class(bytes).ok()?;
        let mut members = Members::default();
        let mut decoder = Decoder {
            this_class: &class.this_class,
            bootstrap_methods: &[],
        };
        for attribute in &class.attributes {
            match &attribute.data {
                AttributeData::SourceFile(name) => members.source_file = Some(name.to_string()),
                AttributeData::BootstrapMethods(table) => decoder.bootstrap_methods = table,
                _ => {}
            }
        }
        let header = (class.access_flags, &class.super_class, &class.interfaces);
        members.declare(Default::default(), hash(&header), &class.attributes);
        for field in &class.fields {
            let key = (field.name.to_string(), field.descriptor.to_string());
            members.declare(key, field.access_flags.bits().into(), &field.attributes);
            for attribute in &field.attributes {
                if let AttributeData::ConstantValue(value) = &attribute.data {
                    members
                        .constants
                        .insert(field.name.to_string(), hash(value));
                }
            }
        }
        for info in &class.methods {
            let mut method = Method {
                name: info.name.to_string(),
                descriptor: info.descriptor.to_string(),
                access: info.access_flags.bits().into(),
                code: Vec::new(),
            };
            for attribute in &info.attributes {
                if let AttributeData::Code(code) = &attribute.data {
                    method.code = decoder.code(code)?;
                }
            }
            if !is_lambda(&method.name) {
                let key = (method.name.clone(), method.descriptor.clone());
                members.declare(key, method.access as u64, &info.attributes);
            }
            members.methods.push(method);
        }
        Some(members)
    }

    fn declare(&mut self, key: (String, String), modifiers: u64, attributes: &[AttributeInfo]) {
        let mut attributes = attributes.iter();
        let annotations =
            attributes.find(|attribute| attribute.name == "RuntimeVisibleAnnotations");
        self.declarations
            .insert(key, hash(&(modifiers, annotations)));
    }
}

/// Turns the bytecode of one class into [`Instruction`]s. Its methods return `None` if the code is malformed.
struct Decoder<'a> {
    this_class: &'a str,
    bootstrap_methods: &'a [BootstrapMethodEntry<'a>],
}

impl Decoder<'_> {
    fn code(&self, data: &CodeData) -> Option<Vec<Instruction>> {
        let bytecode = data.bytecode.as_ref()?;
        let mut lines = BTreeMap::<usize, u16>::new();
        for attribute in &data.attributes {
            if let AttributeData::LineNumberTable(rows) = &attribute.data {
                lines.extend(
                    rows.iter()
                        .map(|row| (row.start_pc.into(), row.line_number)),
                );
            }
        }
        let mut code = Vec::new();
        for (offset, opcode) in &bytecode.opcodes {
            let (flow, jumps) = control_flow(opcode);
            let target =
                |jump| bytecode.get_opcode_index(offset.checked_add_signed(jump as isize)?);
            let (operation, lambda) = self.operation(opcode)?;
            code.push(Instruction {
                operation,
                line: lines.range(..=offset).next_back().map(|(_, line)| *line),
                flow,
                targets: jumps.into_iter().map(target).collect::<Option<_>>()?,
                local: local_access(opcode),
                lambda,
                handlers: Vec::new(),
            });
        }
        let index = |pc: u16| {
            bytecode
                .opcodes
                .partition_point(|(offset, _)| *offset < pc.into())
        };
        for row in &data.exception_table {
            let handler = bytecode.get_opcode_index(row.handler_pc.into())?;
            for instruction in code.get_mut(index(row.start_pc)..index(row.end_pc))? {
                instruction.handlers.push((hash(&row.catch_type), handler));
            }
        }
        Some(code)
    }

    /// The fields `operation` and `lambda` of an [`Instruction`].
    fn operation(&self, opcode: &Opcode) -> Option<(u64, Option<(String, String)>)> {
        use Opcode::{Invokeinterface, Invokespecial, Invokestatic, Invokevirtual};
        let kind = discriminant(opcode);
        let operation = match opcode {
            // These two differ only in the size of the index.
            Opcode::Ldc(constant) | Opcode::LdcW(constant) => hash(constant),
            Opcode::Iinc(_, increment) => hash(&(kind, increment)),
            Opcode::Tableswitch(table) => hash(&(kind, table.low, table.high)),
            Opcode::Lookupswitch(table) => {
                let keys = table.match_offsets.iter().map(|(key, _)| key);
                hash(&(kind, keys.collect::<Vec<_>>()))
            }
            Invokevirtual(method) | Invokeinterface(method, _)
                if is_object_method(&method.name_and_type) =>
            {
                hash(&method.name_and_type)
            }
            Invokevirtual(method)
            | Invokeinterface(method, _)
            | Invokespecial(method)
            | Invokestatic(method) => {
                match self.lambda(&method.class_name, &method.name_and_type) {
                    Some(lambda) => return Some((hash(&kind), Some(lambda))),
                    None => hash(opcode),
                }
            }
            Opcode::Invokedynamic(call) => return self.dynamic_call(call),
            _ if local_access(opcode).is_some() || control_flow(opcode).0 != Flow::Next => {
                hash(&kind)
            }
            _ => hash(opcode),
        };
        Some((operation, None))
    }

    /// The name and descriptor of a method, if it is a lambda of this class.
    fn lambda(&self, class: &str, method: &NameAndType) -> Option<(String, String)> {
        (class == self.this_class && is_lambda(&method.name))
            .then(|| (method.name.to_string(), method.descriptor.to_string()))
    }

    /// Hashes an invokedynamic by the content of its bootstrap method, which has the text of a string concatenation.
    fn dynamic_call(&self, call: &InvokeDynamic) -> Option<(u64, Option<(String, String)>)> {
        let bootstrap = self.bootstrap_methods.get(usize::from(call.attr_index))?;
        let lambda_of = |argument: &BootstrapArgument| match argument {
            BootstrapArgument::MethodHandle(handle) => {
                self.lambda(&handle.class_name, &handle.member_ref)
            }
            _ => None,
        };
        let lambda = bootstrap.arguments.iter().find_map(lambda_of);
        let arguments = bootstrap.arguments.iter();
        let others: Vec<_> = arguments.filter(|arg| lambda_of(arg).is_none()).collect();
        let NameAndType { name, descriptor } = &call.name_and_type;
        // The type of a lambda's call lists what it captures, which the preceding instructions show.
        let descriptor = lambda.is_none().then_some(descriptor);
        Some((hash(&(&bootstrap.method, others, name, descriptor)), lambda))
    }
}

fn is_object_method(method: &NameAndType) -> bool {
    OBJECT_METHODS.contains(&(&method.name, &method.descriptor))
}

/// How an instruction passes control on, and its jumps in bytes. The default of a switch is first.
fn control_flow(opcode: &Opcode) -> (Flow, Vec<i32>) {
    match opcode {
        Opcode::Goto(jump) | Opcode::Jsr(jump) => (Flow::Goto, vec![*jump]),
        Opcode::IfAcmpeq(jump)
        | Opcode::IfAcmpne(jump)
        | Opcode::IfIcmpeq(jump)
        | Opcode::IfIcmpge(jump)
        | Opcode::IfIcmpgt(jump)
        | Opcode::IfIcmple(jump)
        | Opcode::IfIcmplt(jump)
        | Opcode::IfIcmpne(jump)
        | Opcode::Ifeq(jump)
        | Opcode::Ifge(jump)
        | Opcode::Ifgt(jump)
        | Opcode::Ifle(jump)
        | Opcode::Iflt(jump)
        | Opcode::Ifne(jump)
        | Opcode::Ifnonnull(jump)
        | Opcode::Ifnull(jump) => (Flow::Conditional, vec![*jump]),
        Opcode::Tableswitch(table) => (Flow::Switch, [&[table.default], &*table.jumps].concat()),
        Opcode::Lookupswitch(table) => {
            let jumps = table.match_offsets.iter().map(|(_, jump)| *jump);
            (Flow::Switch, once(table.default).chain(jumps).collect())
        }
        Opcode::Areturn
        | Opcode::Dreturn
        | Opcode::Freturn
        | Opcode::Ireturn
        | Opcode::Lreturn
        | Opcode::Return
        | Opcode::Athrow => (Flow::Exit, Vec::new()),
        _ => (Flow::Next, Vec::new()),
    }
}

fn local_access(opcode: &Opcode) -> Option<Local> {
    match *opcode {
        Opcode::Aload(slot)
        | Opcode::Dload(slot)
        | Opcode::Fload(slot)
        | Opcode::Iload(slot)
        | Opcode::Lload(slot)
        | Opcode::Iinc(slot, _) => Some(Local::Load(slot.into())),
        Opcode::Astore(slot)
        | Opcode::Dstore(slot)
        | Opcode::Fstore(slot)
        | Opcode::Istore(slot)
        | Opcode::Lstore(slot) => Some(Local::Store(slot.into())),
        _ => None,
    }
}
