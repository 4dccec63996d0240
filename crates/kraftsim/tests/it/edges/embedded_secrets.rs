//! Tests that no output has a password whose line was joined to another value, or the id of a delegation token.

use determinism::Rng;
use serde_json::json;

use super::Workdir;
use super::secrets::{assert_no_leak, find_leak, find_marker};
use crate::tier;
use crate::workdir::kept_nodes;

/// A secret of this length, with a part of the marker at each end.
fn secret(rng: &mut Rng, length: usize) -> String {
    let letters: Vec<char> = ('a'..='z').chain('0'..='9').collect();
    let middle: String = (8..length).map(|_| *rng.pick(&letters).unwrap()).collect();
    format!("ZQXJ{middle}WVKY")
}

fn joined_value(rng: &mut Rng) -> String {
    let names = [
        "listener.name.ext.ssl.keystore.password=",
        "ssl.key.password = ",
        "ssl.truststore.password:",
        "KAFKA_SSL_KEY_PASSWORD=",
        "sasl.jaas.config=a.Module required password=",
        "plugin.client.secret=",
    ];
    let start = *rng
        .pick(&["ks.p12 ", "ks.p12", "1,", "https://a/b?c=d "])
        .unwrap();
    let name = *rng.pick(&names).unwrap();
    format!("{start}{name}{}", secret(rng, 14))
}

/// Three controllers that store such values, refuse others, and print them all.
fn scenario(rng: &mut Rng) -> String {
    let [kept, deleted, prefix] = [22, 22, 12].map(|length| secret(rng, length));
    let [stored, default, refused] = [(); 3].map(|()| joined_value(rng));
    format!(
        r#"version 5
environment ideal
controllers 1 2 3
set metadata.log.max.record.bytes.between.snapshots 1000
format all
start all
run until stable
admin create-acl allow User:bob describe delegation-token {kept}
admin create-acl allow User:bob describe delegation-token {deleted}
admin create-acl deny User:eve all delegation-token {prefix} prefixed
admin create-acl allow User:ann describe delegation-token *
expect acl allow User:bob describe delegation-token {kept}
admin delete-acls resource delegation-token name {deleted}
admin alter-config broker 1 set listener.name.ext.ssl.keystore.location "{stored}"
admin alter-config cluster set listener.name.ext.ssl.truststore.location "{default}"
try admin alter-config cluster set log.retention.ms "{refused}"
run 1s
log 1
image 1
stop all
"#
    )
}

#[test]
fn no_output_has_a_joined_password_or_the_id_of_a_token() {
    for seed in 0..tier::by_tier(2, 12, tier::overnight(24, 100)) {
        let dir = Workdir::after(&scenario(&mut Rng::from_seed(seed)));
        let flags = [
            "--transcript",
            "--json --trace",
            "--trace=messages,disk --log ALL",
            "--report page.html",
        ];
        assert_no_leak(&dir, "run a.scenario", &flags);
        let data = "inspect kept/a/node-1/data";
        assert_no_leak(&dir, data, &["", "--json"]);
        assert!(find_leak(&dir, &format!("{data} --show-secrets")).is_some());
        dir.collect_kept(&[1]);
        assert_eq!(
            find_marker(&dir.read_bytes("1.tar.gz"), 3),
            None,
            "seed {seed}"
        );
        // The masks neither make the logs differ, nor two ACLs equal.
        let nodes = format!("1.tar.gz {} --on 4.4.0 --seeds 1", kept_nodes(&[2, 3]));
        let diagnosis = dir.json(&format!("diagnose {nodes}"));
        assert_eq!(
            (&diagnosis["result"], &diagnosis["findings"]),
            (&json!("passed"), &json!([]))
        );
        let rehearse = format!("rehearse {} --on 4.4.0 --seeds 1", kept_nodes(&[1, 2, 3]));
        assert_no_leak(&dir, &rehearse, &["-v --report page.html", "--json"]);
    }
}
