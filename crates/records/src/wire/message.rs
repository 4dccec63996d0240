//! `message!` generates the complete codec of a struct from one description.

/// Declares Kafka message structs. For each, the macro generates the type, its defaults, its schema, and the code for
/// reading, writing and visiting.
///
/// ```text
/// message! {
///     /// A topic was created.
///     pub struct TopicRecord {
///         /// The name of the topic.
///         name: String = "name";
///         tags: Option<Vec<i32>> = "tags", since 2, default None, tag 0;
///         password: Bytes = secret "password";
///     }
/// }
/// ```
///
/// The fields are in the order of Kafka's schema. The string is the field's JSON name, and `since 0 until 12` its inclusive range of
/// versions. Without `since`, a field is in every version. Without `default`, it has the default value of its type. One modifier may
/// precede the JSON name:
///
/// * `ignorable`: a version without the field silently drops its value. Otherwise, encoding a non-default value in such a version fails.
/// * `secret`: the field may contain a credential.
/// * `hidden`: the field is not passed to visitors.
#[doc(hidden)]
#[macro_export]
macro_rules! __message {
    ($(
        $(#[$struct_meta:meta])*
        pub struct $name:ident {
            $(
                $(#[$field_meta:meta])*
                $field:ident: $type:ty = $($modifier:ident)? $json:literal
                    $(, since $since:literal $(until $until:literal)?)? $(, default $default:expr)? $(, tag $tag:literal)?;
            )*
        }
    )*) => {$(
        $(#[$struct_meta])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct $name {
            $(
                $(#[$field_meta])*
                pub $field: $type,
            )*
            /// Tagged fields that this schema does not know, kept verbatim.
            pub unknown_tagged_fields: $crate::wire::TaggedFields,
        }

        impl Default for $name {
            fn default() -> Self {
                Self {
                    $($field: $crate::wire::message!(@default $type $(, $default)?),)*
                    unknown_tagged_fields: $crate::wire::TaggedFields::new(),
                }
            }
        }

        #[allow(unused_variables, unused_mut, unused_assignments, reason = "a struct may have no fields")]
        impl $crate::wire::Described for $name {
            const SCHEMA: &'static $crate::wire::StructSchema = &$crate::wire::StructSchema {
                name: stringify!($name),
                fields: &[$(
                    $crate::wire::FieldSchema {
                        name: $json,
                        kind: <$type as $crate::wire::Wire>::KIND,
                        since: $crate::wire::message!(@since $($since)?),
                        until: $crate::wire::message!(@until $($($until)?)?),
                        ignorable: $crate::wire::message!(@ignorable $($modifier)?),
                        tag: $crate::wire::message!(@tag $($tag)?),
                        exposure: $crate::wire::message!(@exposure $($modifier)?),
                        visit_default: |visitor| {
                            let default: $type =
                                $crate::wire::message!(@default $type $(, $default)?);
                            $crate::wire::Wire::visit(
                                &default,
                                $crate::wire::Layout::flexible($crate::wire::message!(@since $($since)?)),
                                visitor,
                            );
                        },
                    },
                )*],
            };

            fn min_size(layout: $crate::wire::Layout) -> usize {
                let mut schema = Self::SCHEMA.fields.iter();
                // In the flexible encoding, the count of tagged fields takes at least one byte.
                let mut size = usize::from(layout.encoding == $crate::wire::Encoding::Flexible);
                $(
                    size += $crate::wire::field_size::<$type>($crate::wire::next_field(&mut schema), layout);
                )*
                size
            }

            fn write_fields(
                &self,
                layout: $crate::wire::Layout,
                out: &mut Vec<u8>,
            ) -> Result<(), $crate::EncodeError> {
                let mut tagged = $crate::wire::TaggedWriter::new(Self::SCHEMA, &self.unknown_tagged_fields)?;
                let mut schema = Self::SCHEMA.fields.iter();
                $(
                    $crate::wire::write_field(
                        &self.$field,
                        $crate::wire::next_field(&mut schema),
                        || $crate::wire::message!(@default $type $(, $default)?),
                        layout,
                        out,
                        &mut tagged,
                    )?;
                )*
                tagged.finish(layout.encoding, out);
                Ok(())
            }

            fn read_fields(
                path: &$crate::wire::Path<'_>,
                layout: $crate::wire::Layout,
                reader: &mut $crate::wire::Reader<'_>,
            ) -> Result<Self, $crate::DecodeError> {
                let mut message = Self::default();
                let mut schema = Self::SCHEMA.fields.iter();
                $(
                    $crate::wire::read_field(
                        &mut message.$field,
                        $crate::wire::next_field(&mut schema),
                        path,
                        layout,
                        reader,
                    )?;
                )*
                let read_known = |tag, position, content: &mut $crate::wire::Reader<'_>| {
                    let mut schema = Self::SCHEMA.fields.iter();
                    $(
                        let field = $crate::wire::next_field(&mut schema);
                        if field.tag == Some(tag) {
                            return $crate::wire::read_tagged_field(
                                &mut message.$field,
                                field,
                                path,
                                layout,
                                position,
                                content,
                            );
                        }
                    )*
                    Ok(false)
                };
                let unknown = $crate::wire::read_tagged(path, layout.encoding, reader, read_known)?;
                message.unknown_tagged_fields = unknown;
                Ok(message)
            }

            fn visit_fields(
                &self,
                layout: $crate::wire::Layout,
                visitor: &mut dyn $crate::visit::Visitor,
            ) {
                visitor.begin_struct();
                let mut schema = Self::SCHEMA.fields.iter();
                $(
                    $crate::wire::visit_field(
                        &self.$field,
                        $crate::wire::next_field(&mut schema),
                        || $crate::wire::message!(@default $type $(, $default)?),
                        layout,
                        visitor,
                    );
                )*
                visitor.end_struct();
            }

            // Downgrades the message: resets the fields that `version` lacks.
            fn reduce(&mut self, version: i16) -> Result<(), $crate::EncodeError> {
                let mut schema = Self::SCHEMA.fields.iter();
                $(
                    $crate::wire::downgrade_field(
                        &mut self.$field,
                        $crate::wire::next_field(&mut schema),
                        || $crate::wire::message!(@default $type $(, $default)?),
                        Self::SCHEMA.name,
                        version,
                    )?;
                )*
                Ok(())
            }

            fn each_struct(
                &mut self,
                path: &$crate::wire::Path<'_>,
                layout: $crate::wire::Layout,
                callback: &mut $crate::wire::EachStruct<'_>,
            ) {
                let mut schema = Self::SCHEMA.fields.iter();
                $(
                    $crate::wire::each_struct_of_field(
                        &mut self.$field,
                        $crate::wire::next_field(&mut schema),
                        path,
                        layout,
                        callback,
                    );
                )*
                callback(path, Self::SCHEMA, &mut self.unknown_tagged_fields);
            }
        }
    )*};

    (@default $type:ty) => { <$type>::default() };
    (@default $type:ty, $default:expr) => { $default };
    (@tag) => { None };
    (@tag $tag:literal) => { Some($tag) };
    (@since) => { 0 };
    (@since $since:literal) => { $since };
    (@until) => { i16::MAX };
    (@until $until:literal) => { $until };
    (@ignorable ignorable) => { true };
    (@ignorable $($modifier:ident)?) => { false };
    (@exposure) => { $crate::wire::Exposure::Public };
    (@exposure ignorable) => { $crate::wire::Exposure::Public };
    (@exposure secret) => { $crate::wire::Exposure::Secret };
    (@exposure hidden) => { $crate::wire::Exposure::Hidden };
}

pub use __message as message;
