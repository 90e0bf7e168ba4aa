//! Tables in Markdown.

use super::one_line;

const MAX_HEADER_ROWS: usize = 3;

/// Formats rows as a Markdown table. A header of several rows also gets a rule above it, so that
/// passages repeat all of them.
pub fn markdown(rows: &[Vec<String>]) -> String {
    let columns = rows.iter().map(Vec::len).max().unwrap_or(0);
    let rows: Vec<&[String]> = rows
        .iter()
        .filter(|row| row.iter().any(|it| !it.trim().is_empty()))
        .map(Vec::as_slice)
        .collect();
    let header = header_rows(&rows, columns);
    let rule = "| --- ".repeat(columns) + "|\n";
    let mut table = String::new();
    if header > 1 {
        table += &rule;
    }
    for (number, row) in rows.into_iter().enumerate() {
        for cell in row {
            table += &format!("| {} ", one_line(cell).replace('|', r"\|"));
        }
        table += "|\n";
        if number + 1 == header {
            table += &rule;
        }
    }
    table
}

/// How many rows it takes to name all columns after the first, as below a title in merged cells.
fn header_rows(rows: &[&[String]], columns: usize) -> usize {
    let named_in = (1..columns).filter_map(|column| {
        rows.iter()
            .take(MAX_HEADER_ROWS)
            .position(|row| row.get(column).is_some_and(|it| !it.trim().is_empty()))
    });
    let count = named_in.max().unwrap_or(0) + 1;
    if count < rows.len() { count } else { 1 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_passage_has_the_column_names_below_merged_cells() {
        let row = |cells: [&str; 3]| cells.map(str::to_owned).to_vec();
        let mut rows = vec![row(["Item", "Price", ""]), row(["", "Net", "Gross"])];
        rows.resize(300, row(["nail", "5", "6"]));
        let passages = devart_core::passages::split(&markdown(&rows));
        assert!(passages.len() > 2);
        for it in passages {
            assert!(it.content.contains("| Item | Price |"), "{}", it.content);
            assert!(it.content.contains("| Net | Gross |"), "{}", it.content);
        }
    }
}
