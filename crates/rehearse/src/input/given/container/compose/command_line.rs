//! Splits the string syntax of a Compose `command` or `entrypoint` into arguments.

/// Splits a command as Compose does. No shell is involved, so everything after an unquoted operator is dropped, and `#`
/// does not start a comment. The shlex crate differs in both. `None` if a quote is not closed, or a parenthesis is not quoted.
pub(super) fn split(text: &str) -> Option<Vec<String>> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let mut chars = text.chars();
    while let Some(ch) = chars.next() {
        match (quote, ch) {
            (None, ';' | '&' | '|' | '<' | '>') => {
                // Drop a word before `>` that begins with a digit, because Compose treats it as a file descriptor.
                word.take_if(|word| {
                    ch == '>' && word.starts_with(|first: char| first.is_ascii_digit())
                });
                break;
            }
            (None, '(' | ')') if !word.as_ref().is_some_and(|word| word.ends_with('$')) => {
                return None;
            }
            (None, '`' | '(') => {
                quote = Some(if ch == '(' { ')' } else { ch });
                word.get_or_insert_default().push(ch);
            }
            (Some(closing @ ('`' | ')')), _) if closing == ch => {
                quote = None;
                word.get_or_insert_default().push(ch);
            }
            (None, ' ' | '\t' | '\r' | '\n') => words.extend(word.take()),
            (None, '"' | '\'') => {
                quote = Some(ch);
                word.get_or_insert_default();
            }
            (Some(closing), _) if closing == ch => quote = None,
            (None | Some('"'), '\\') => {
                word.get_or_insert_default().push(match chars.next()? {
                    'n' => '\n',
                    't' => '\t',
                    other => other,
                });
            }
            _ => word.get_or_insert_default().push(ch),
        }
    }
    words.extend(word);
    quote.is_none().then_some(words)
}
