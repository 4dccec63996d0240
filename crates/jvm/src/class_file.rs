//! Parses a Java class file and hashes its content, excluding debug information (JVM specification, chapter 4).
//!
//! The hash therefore stays the same if an edit only shifts line numbers, or if `javac -g` renumbers the constants.

mod members;

use bytes::Buf as _;
use determinism::Digest;
pub(crate) use members::{Flow, Instruction, Local, Members, Method};

/// The maximum nesting depth of constants and annotations. A file that exceeds it is treated as malformed.
const MAX_DEPTH: u8 = 8;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ClassFile {
    /// The name in internal form, such as `kafka/Kafka`.
    pub(crate) name: String,
    pub(crate) has_code: bool,
    digest: Digest,
}

impl ClassFile {
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let mut parser = Parser::after_constant_pool(bytes)?;
        parser.hash_bytes(2)?; // access_flags
        let this_class = parser.read_u16()?;
        let name_index = u16::from_be_bytes(parser.constants.get(this_class)?.1.try_into().ok()?);
        let name =
            String::from_utf8_lossy(parser.constants.get(usize::from(name_index))?.1).into_owned();
        parser.constant_ref()?; // super_class
        parser.list(Parser::constant_ref)?; // interfaces
        parser.list(Parser::field_or_method)?; // fields
        parser.list(Parser::field_or_method)?; // methods
        parser.attributes()?;
        Some(ClassFile {
            name,
            has_code: parser.has_code,
            digest: parser.digest,
        })
    }
}

/// A parser that hashes the bytes it consumes. A constant pool reference is hashed as the constant's value, not as its index.
/// Most methods are named after the structure that they consume. All return `None` if the file is malformed.
struct Parser<'a> {
    rest: &'a [u8],
    /// The constant pool: the tag and the content of each entry.
    constants: Vec<(u8, &'a [u8])>,
    digest: Digest,
    has_code: bool,
}

impl<'a> Parser<'a> {
    fn after_constant_pool(bytes: &'a [u8]) -> Option<Self> {
        let mut parser = Parser {
            rest: bytes.strip_prefix(b"\xca\xfe\xba\xbe")?.get(4..)?,
            constants: vec![(0, &[][..])],
            digest: Digest::new(),
            has_code: false,
        };
        parser.constant_pool()?;
        Some(parser)
    }

    fn read_u16(&mut self) -> Option<usize> {
        self.rest.try_get_u16().ok().map(usize::from)
    }

    fn length_prefixed(&mut self) -> Option<&'a [u8]> {
        let length = self.rest.try_get_u32().ok()? as usize;
        self.rest.split_off(..length)
    }

    fn hash_bytes(&mut self, length: usize) -> Option<&'a [u8]> {
        self.rest
            .split_off(..length)
            .inspect(|bytes| self.digest.write_bytes(bytes))
    }

    fn list(&mut self, read: impl Fn(&mut Self) -> Option<()>) -> Option<()> {
        (0..self.hash_bytes(2)?.get_u16()).try_for_each(|_| read(self))
    }

    fn within(&mut self, part: &'a [u8], read: impl FnOnce(&mut Self) -> Option<()>) -> Option<()> {
        let after = std::mem::replace(&mut self.rest, part);
        read(self)?;
        self.rest = after;
        Some(())
    }

    fn constant_pool(&mut self) -> Option<()> {
        let count = self.read_u16()?;
        while self.constants.len() < count {
            let tag = self.rest.try_get_u8().ok()?;
            let length = match tag {
                1 => self.read_u16()?,         // Utf8
                7 | 8 | 16 | 19 | 20 => 2,     // Class, String, MethodType, Module, Package
                15 => 3,                       // MethodHandle
                3 | 4 | 9..=12 | 17 | 18 => 4, // Integer, Float, and pairs of indexes
                5 | 6 => 8,                    // Long, Double
                _ => return None,
            };
            self.constants.push((tag, self.rest.split_off(..length)?));
            // A long and a double take two indexes.
            if matches!(tag, 5 | 6) {
                self.constants.push((0, &[]));
            }
        }
        Some(())
    }

    fn constant(&mut self, index: usize, depth: u8) -> Option<()> {
        let (tag, content) = *self.constants.get(index)?;
        let (value, references) = content.split_at(match tag {
            0..=6 => content.len(), // Utf8 and numbers
            15 => 1,                // the kind of a MethodHandle
            17 | 18 => 2,           // the index of a bootstrap method
            _ => 0,
        });
        self.digest.write_u64(tag.into());
        self.digest.write_bytes(value);
        references
            .chunks(2)
            .try_for_each(|mut index| self.constant(index.get_u16().into(), depth.checked_sub(1)?))
    }

    fn constant_ref(&mut self) -> Option<()> {
        let index = self.read_u16()?;
        self.constant(index, MAX_DEPTH)
    }

    fn field_or_method(&mut self) -> Option<()> {
        self.hash_bytes(2)?;
        self.constant_ref()?;
        self.constant_ref()?;
        self.attributes()
    }

    fn attributes(&mut self) -> Option<()> {
        for _ in 0..self.read_u16()? {
            let (index, content) = (self.read_u16()?, self.length_prefixed()?);
            self.within(content, |parser| match parser.constants.get(index)?.1 {
                b"Code" => parser.code(),
                b"ConstantValue" => parser.constant_ref(),
                b"BootstrapMethods" => {
                    parser.list(|method| method.constant_ref().and(method.list(Self::constant_ref)))
                }
                b"RuntimeVisibleAnnotations" => {
                    parser.list(|annotation| annotation.annotation(MAX_DEPTH))
                }
                _ => Some(()),
            })?;
        }
        Some(())
    }

    fn annotation(&mut self, depth: u8) -> Option<()> {
        self.constant_ref()?;
        self.list(|pair| pair.constant_ref().and(pair.element_value(depth)))
    }

    fn element_value(&mut self, depth: u8) -> Option<()> {
        let depth = depth.checked_sub(1)?;
        match self.hash_bytes(1)?[0] {
            b'@' => self.annotation(depth),
            b'[' => self.list(|array| array.element_value(depth)),
            b'e' => self.constant_ref().and(self.constant_ref()),
            _ => self.constant_ref(),
        }
    }

    fn code(&mut self) -> Option<()> {
        self.has_code = true;
        self.rest.split_off(..4)?; // max_stack and max_locals
        let code = self.length_prefixed()?;
        self.within(code, |parser| {
            while !parser.rest.is_empty() {
                parser.instruction(code.len() - parser.rest.len())?;
            }
            Some(())
        })?;
        self.list(|handler| handler.hash_bytes(6).and(handler.constant_ref()))
    }

    fn instruction(&mut self, offset: usize) -> Option<()> {
        const LDC: u8 = 18;
        const IINC: u8 = 132;
        const TABLE_SWITCH: u8 = 170;
        const LOOKUP_SWITCH: u8 = 171;
        const WIDE: u8 = 196;
        let opcode = self.hash_bytes(1)?[0];
        match opcode {
            LDC => {
                let index = self.rest.try_get_u8().ok()?;
                self.constant(index.into(), MAX_DEPTH)?;
            }
            // These opcodes refer to a constant, a field, a method or a class.
            19 | 20 | 178..=187 | 189 | 192 | 193 | 197 => self.constant_ref()?,
            // Consume the switch instruction's alignment padding and its default jump offset.
            TABLE_SWITCH | LOOKUP_SWITCH => _ = self.hash_bytes(7 - offset % 4)?,
            _ => {}
        }
        let operand_bytes = match opcode {
            16 | 21..=25 | 54..=58 | 169 | 188 | 197 => 1,
            17 | IINC | 153..=168 | 185 | 186 | 198 | 199 => 2,
            200 | 201 => 4,
            TABLE_SWITCH => {
                let mut bounds = self.hash_bytes(8)?;
                4 * (u64::from(bounds.get_i32().abs_diff(bounds.get_i32())) + 1)
            }
            LOOKUP_SWITCH => 8 * u64::from(self.hash_bytes(4)?.get_u32()),
            WIDE if self.rest.first() == Some(&IINC) => 5,
            WIDE => 3,
            _ => 0,
        };
        self.hash_bytes(operand_bytes.try_into().ok()?).map(drop)
    }
}
