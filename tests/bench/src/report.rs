//! The results of one scenario.

/// What was measured, what it should be, and whether it is.
#[derive(Default)]
pub struct Report {
    rows: Vec<Row>,
    /// Tables with other columns, in Markdown.
    tables: Vec<String>,
}

struct Row {
    what: String,
    measured: String,
    target: String,
    met: Option<bool>,
}

impl Report {
    /// A figure with a target.
    pub fn judge(&mut self, what: &str, measured: String, target: &str, met: bool) {
        self.add(what, measured, target, Some(met));
    }

    /// A figure that has no target of its own.
    pub fn note(&mut self, what: &str, measured: String) {
        self.add(what, measured, "", None);
    }

    /// A table of its own.
    pub fn append(&mut self, markdown: String) {
        self.tables.push(markdown);
    }

    fn add(&mut self, what: &str, measured: String, target: &str, met: Option<bool>) {
        eprintln!("{what}: {measured}");
        let (what, target) = (what.to_owned(), target.to_owned());
        self.rows.push(Row {
            what,
            measured,
            target,
            met,
        });
    }

    /// Prints everything as Markdown tables.
    pub fn print(&self) {
        for table in &self.tables {
            println!("{table}\n");
        }
        if !self.rows.is_empty() {
            println!("| what | measured | target | met |\n|---|---|---|---|");
        }
        for row in &self.rows {
            let met = verdict(row.met);
            println!(
                "| {} | {} | {} | {met} |",
                row.what, row.measured, row.target
            );
        }
    }
}

/// The cell of the column "met".
pub fn verdict(met: Option<bool>) -> &'static str {
    match met {
        Some(true) => "yes",
        Some(false) => "**no**",
        None => "",
    }
}
