//! The tables of the schema, parsed from its SQL, so that copies and Citus need no list of their own.

use crate::MIGRATIONS;

/// A table of head office's schema.
#[derive(Debug)]
pub struct SchemaTable {
    pub name: &'static str,
    pub columns: Vec<&'static str>,
    pub primary_key: Vec<&'static str>,
    /// The column by which Citus distributes the table, or `None` for a reference table.
    pub distributed_by: Option<&'static str>,
}

/// Returns every table except `migration`. The schema must have one column on each line.
pub fn schema_tables() -> Vec<SchemaTable> {
    let mut tables = Vec::new();
    let mut lines = MIGRATIONS.iter().flat_map(|sql| sql.lines()).map(str::trim);
    let mut previous = "";
    while let Some(line) = lines.next() {
        if let Some(rest) = line.strip_prefix("CREATE TABLE ") {
            let mut table = SchemaTable {
                name: first_word(rest),
                columns: Vec::new(),
                primary_key: Vec::new(),
                distributed_by: previous.strip_prefix("-- distributed by ").map(first_word),
            };
            for line in lines.by_ref().take_while(|line| !line.starts_with(')')) {
                table.add_definition(line);
            }
            tables.push(table);
        }
        previous = line;
    }
    tables
}

impl SchemaTable {
    fn add_definition(&mut self, line: &'static str) {
        let line = line.split("--").next().unwrap_or_default();
        let word = first_word(line);
        if let Some(key) = line.strip_prefix("PRIMARY KEY (") {
            let names = key.split(',').map(|name| first_word(name.trim()));
            self.primary_key = names.filter(|name| !name.is_empty()).collect();
        } else if word.starts_with(|first: char| first.is_ascii_lowercase()) {
            self.columns.push(word);
            if line.contains("PRIMARY KEY") {
                self.primary_key = vec![word];
            }
        }
    }
}

fn first_word(text: &str) -> &str {
    let mut words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    words.next().unwrap_or_default()
}

/// Returns the SQL that distributes the schema across a Citus cluster.
pub fn citus_statements() -> String {
    let statements = schema_tables().into_iter().map(|table| {
        let name = table.name;
        match table.distributed_by {
            Some(column) => format!("SELECT create_distributed_table('{name}', '{column}');"),
            None => format!("SELECT create_reference_table('{name}');"),
        }
    });
    Vec::from_iter(statements).join("\n")
}
