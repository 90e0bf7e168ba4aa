//! Tables in Markdown.

use super::one_line;

/// Formats rows as a Markdown table. The first row becomes the header.
pub fn markdown(rows: &[Vec<String>]) -> String {
    let columns = rows.iter().map(Vec::len).max().unwrap_or(0);
    let rows = rows
        .iter()
        .filter(|row| row.iter().any(|it| !it.trim().is_empty()));
    let mut table = String::new();
    for (number, row) in rows.enumerate() {
        for cell in row {
            table += &format!("| {} ", one_line(cell).replace('|', r"\|"));
        }
        table += "|\n";
        if number == 0 {
            table += &"| --- ".repeat(columns);
            table += "|\n";
        }
    }
    table
}
