/// Serializes `document` to a JSON value. Panics if it has a map key that JSON cannot represent.
pub fn to_json(document: impl serde::Serialize) -> serde_json::Value {
    serde_json::to_value(document).expect("the keys of our documents are strings")
}
