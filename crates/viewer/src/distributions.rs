//! Renders measurements over many runs as a table with one histogram in each row. Like the verdict, it needs no script.

use std::io::{self, Write};

use crate::html::escape_html;

/// The size of a histogram's bars, in pixels.
const WIDTH: usize = 240;
const HEIGHT: u64 = 32;
const MAX_BAR_WIDTH: usize = 40;
/// The room for the bar of the failures, to the right of the others.
const FAILED_WIDTH: usize = 56;

/// The measurements of one scenario. All text is plain, and must hold no secrets.
#[derive(Clone, Debug)]
pub struct DistributionTable {
    pub title: String,
    /// The heading of each of a row's cells.
    pub headings: &'static [&'static str],
    pub rows: Vec<DistributionRow>,
    pub notes: Vec<String>,
}

/// One measurement: its figures, and its histogram.
#[derive(Clone, Debug)]
pub struct DistributionRow {
    pub label: String,
    pub cells: Vec<String>,
    /// They are adjacent and equally wide.
    pub bins: Vec<Bin>,
    /// The number of measurements without a value.
    pub failed: u64,
}

/// A bar of a histogram: `count` values lie between `low` and `high`, inclusive.
#[derive(Clone, Debug)]
pub struct Bin {
    pub low: String,
    pub high: String,
    pub count: u64,
}

impl DistributionRow {
    fn write_histogram(&self, out: &mut impl Write) -> io::Result<()> {
        let counts = self.bins.iter().map(|bin| bin.count);
        let tallest = counts.fold(self.failed, u64::max).max(1);
        // Rounding up keeps a single outlier visible, however many runs there are.
        let bar = |x: usize, width: usize, count: u64, range: &str| {
            let height = (count * (HEIGHT - 2)).div_ceil(tallest) + 2;
            format!(
                r#"<rect x="{x}" y="{}" width="{width}" height="{height}"><title>{}: {count}</title></rect>"#,
                HEIGHT - height,
                escape_html(range)
            )
        };
        let label = |x: usize, anchor: &str, text: &str| {
            let (y, text) = (HEIGHT + 12, escape_html(text));
            format!(r#"<text x="{x}" y="{y}" text-anchor="{anchor}">{text}</text>"#)
        };
        let (right, bottom) = (WIDTH + FAILED_WIDTH, HEIGHT + 15);
        write!(
            out,
            r#"<svg width="{right}" height="{bottom}" role="img" aria-label="Histogram of this row">"#
        )?;
        if let (Some(first), Some(last)) = (self.bins.first(), self.bins.last()) {
            let step = (WIDTH / self.bins.len()).clamp(2, MAX_BAR_WIDTH);
            let end = step * self.bins.len() - 1;
            for (index, Bin { low, high, count }) in self.bins.iter().enumerate() {
                if *count > 0 {
                    let range = format!("{low} to {high}");
                    write!(out, "{}", bar(index * step, step - 1, *count, &range))?;
                }
            }
            write!(out, r#"<path d="M0 {HEIGHT}h{end}"/>"#)?;
            write!(out, "{}", label(0, "start", &first.low))?;
            if first.low != last.high {
                write!(out, "{}", label(end, "end", &last.high))?;
            }
        }
        if self.failed > 0 {
            let bar = bar(right - 24, 16, self.failed, "failed");
            let label = label(right, "end", "failed");
            write!(out, r#"<g class="failed">{bar}{label}</g>"#)?;
        }
        write!(out, "</svg>")
    }
}

impl DistributionTable {
    fn write_html(&self, out: &mut impl Write, is_open: bool) -> io::Result<()> {
        write!(
            out,
            r#"<details{}><summary>{}</summary><div tabindex="0"><table><tr><td></td>"#,
            if is_open { " open" } else { "" },
            escape_html(&self.title)
        )?;
        for heading in self.headings.iter().chain(&["distribution"]) {
            write!(out, r#"<th scope="col">{}</th>"#, escape_html(heading))?;
        }
        write!(out, "</tr>")?;
        for row in &self.rows {
            write!(
                out,
                r#"<tr><th scope="row">{}</th>"#,
                escape_html(&row.label)
            )?;
            for cell in &row.cells {
                write!(out, "<td>{}</td>", escape_html(cell))?;
            }
            write!(out, "<td>")?;
            row.write_histogram(out)?;
            write!(out, "</td></tr>")?;
        }
        write!(out, "</table></div>")?;
        for note in &self.notes {
            write!(out, "<p>{}</p>", escape_html(note))?;
        }
        write!(out, "</details>")
    }
}

/// The tables of several scenarios are folded, because they would push the runs off the screen.
pub(crate) fn write_html(out: &mut impl Write, tables: &[DistributionTable]) -> io::Result<()> {
    if tables.is_empty() {
        return Ok(());
    }
    write!(out, r#"<section id="times" aria-label="Simulated times">"#)?;
    for table in tables {
        table.write_html(out, tables.len() == 1)?;
    }
    write!(out, "</section>")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_escaped_and_a_single_outlier_has_a_bar() {
        let text = || "<b>".to_owned();
        let bins = [1_000_000, 0, 1].map(|count| Bin {
            low: text(),
            high: text(),
            count,
        });
        let row = DistributionRow {
            label: text(),
            cells: vec![text()],
            bins: bins.into(),
            failed: 1,
        };
        let table = DistributionTable {
            title: text(),
            headings: &["<b>"],
            rows: vec![row],
            notes: vec![text()],
        };
        let mut html = Vec::new();
        write_html(&mut html, &[table]).expect("memory is writable");
        let html = String::from_utf8_lossy(&html);
        assert!(!html.contains("<b>"), "{html}");
        let heights = html.split("<rect ").skip(1);
        let heights = heights.filter_map(|rest| rest.split('"').nth(7));
        assert_eq!(heights.collect::<Vec<_>>(), ["32", "3", "3"]);
    }
}
