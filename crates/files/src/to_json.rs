/// Converts a document type of kraftsim to a JSON value.
pub fn to_json(document: impl serde::Serialize) -> serde_json::Value {
    serde_json::to_value(document).expect("the keys of our documents are strings")
}
