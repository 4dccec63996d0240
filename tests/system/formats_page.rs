//! Tests that each hex dump in `oracle/COMPARISONS.md` matches the recorded file that the dump cites.

use kraftsim_tests::kafka_files::read_archive;
use kraftsim_tests::repository::root;

#[test]
fn documented_bytes_match_the_files() {
    let path = root().join("oracle/COMPARISONS.md");
    let page = std::fs::read_to_string(path).expect("the page is there");
    let mut block_count = 0;
    for block in page.split("\n```bytes ").skip(1) {
        let (location, rest) = block
            .split_once('\n')
            .expect("a block begins with its file");
        let (lines, _) = rest.split_once("```").expect("a block ends");
        let (path, name) = location
            .split_once(' ')
            .expect("an archive and a file in it");
        let files = read_archive(&root().join(path));
        let (_, content) = files
            .iter()
            .find(|(path, _)| path == name)
            .expect("the file is in it");
        let hex_digits: String = lines
            .lines()
            .flat_map(|line| {
                line.split('#')
                    .next()
                    .unwrap_or_default()
                    .split_whitespace()
            })
            .collect();
        let pairs = hex_digits
            .as_bytes()
            .chunks(2)
            .map(|pair| String::from_utf8_lossy(pair));
        let documented_bytes: Vec<Option<u8>> =
            pairs.map(|p| u8::from_str_radix(&p, 16).ok()).collect();
        let file_bytes: Vec<Option<u8>> = content.iter().copied().map(Some).collect();
        assert_eq!(documented_bytes, file_bytes, "{location}");
        block_count += 1;
    }
    assert!(block_count > 0, "the page shows bytes");
}
