//! The text of a CSV file. Each row is a paragraph that names its columns, so that a passage from
//! the middle of a long file can be understood by itself.

use anyhow::{Context, Result};
use csv::ReaderBuilder;

use super::one_line;

const DELIMITERS: [u8; 4] = *b"|,;\t";
/// The rows from which the delimiter and the header are determined.
const SAMPLE_ROWS: usize = 20;

/// Converts CSV to text. Rows above the header, such as a title, are kept as plain lines.
pub fn read(text: &str) -> Result<String> {
    // Excel's way of naming the delimiter.
    let (text, delimiter) = match text.as_bytes() {
        [b's', b'e', b'p', b'=', delimiter, b'\n', ..] => (&text[6..], *delimiter),
        _ => (text, delimiter(text)),
    };
    let rows: Vec<Vec<String>> = rows(text, delimiter).collect::<Result<_>>()?;
    let filled = |row: &Vec<String>| row.iter().filter(|it| !it.is_empty()).count();
    let widest = rows.iter().take(SAMPLE_ROWS).map(filled).max().unwrap_or(0);
    let header_at = rows.iter().position(|row| filled(row) * 2 > widest);
    let (above, table) = rows.split_at(header_at.unwrap_or(0));
    let (header, body) = match table {
        [header, body @ ..] if !body.is_empty() => (&header[..], body),
        _ => (&[][..], table),
    };
    let above = above.iter().map(|row| paragraph(&[], row));
    let paragraphs: Vec<String> = above
        .chain(body.iter().map(|row| paragraph(header, row)))
        .collect();
    Ok(paragraphs.join("\n\n"))
}

fn paragraph(header: &[String], row: &[String]) -> String {
    let cells = row.iter().enumerate().filter(|(_, cell)| !cell.is_empty());
    let lines = cells.map(|(column, cell)| match header.get(column) {
        Some(name) if !name.is_empty() => format!("{name}: {cell}"),
        _ => cell.clone(),
    });
    lines.collect::<Vec<_>>().join("\n")
}

/// Chooses the delimiter that gives the most rows the same number of columns.
fn delimiter(text: &str) -> u8 {
    let agreement = |delimiter: &u8| {
        let rows = rows(text, *delimiter).take(SAMPLE_ROWS).flatten();
        let widths: Vec<usize> = rows.map(|row| row.len()).filter(|it| *it > 1).collect();
        let count = |width: &usize| widths.iter().filter(|it| *it == width).count();
        widths.iter().map(|width| (count(width), *width)).max()
    };
    DELIMITERS.into_iter().max_by_key(agreement).unwrap_or(b',')
}

/// The rows that are not empty.
fn rows(text: &str, delimiter: u8) -> impl Iterator<Item = Result<Vec<String>>> {
    let mut builder = ReaderBuilder::new();
    builder
        .delimiter(delimiter)
        .has_headers(false)
        .flexible(true);
    let records = builder.from_reader(text.as_bytes()).into_records();
    let rows = records.map(|record| {
        Ok(record
            .context("it is not valid CSV")?
            .iter()
            .map(one_line)
            .collect())
    });
    rows.filter(|row: &Result<Vec<String>>| {
        !row.as_ref().is_ok_and(|it| it.iter().all(String::is_empty))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_row_names_its_columns_whatever_the_delimiter() {
        let expected = "plan: Basic\nfee: 5,50\n\nplan: Pro plus";
        for text in [
            "plan,fee\nBasic,\"5,50\"\n\"Pro\nplus\",\n",
            "plan;fee\nBasic;5,50\n;\nPro plus;\n",
            "plan\tfee\n\nBasic\t5,50\nPro plus",
            "sep=;\nplan;fee\nBasic;5,50\nPro plus",
        ] {
            assert_eq!(read(text).expect("CSV"), expected, "{text}");
        }
        let titled = read("Fees,\n\nplan,fee\nBasic,5").expect("CSV");
        assert_eq!(titled, "Fees\n\nplan: Basic\nfee: 5");
        assert_eq!(read("one,row").expect("CSV"), "one\nrow");
    }
}
