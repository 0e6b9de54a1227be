//! The tables of the schema, parsed from its SQL, so that copies and Citus need no list of their own.

use crate::MIGRATIONS;

/// A table of head office's schema.
#[derive(Debug)]
pub struct SchemaTable {
    pub name: &'static str,
    pub columns: Vec<&'static str>,
    pub primary_key: Vec<&'static str>,
    pub placement: Placement,
}

/// Where Citus keeps a table's rows, as the comment before the table says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Placement {
    /// They are distributed by this column.
    Distributed(&'static str),
    /// Every node has all of them.
    Reference,
    /// They stay on the coordinator.
    Local,
}

impl Placement {
    fn parse(comment: &'static str) -> Placement {
        match comment.strip_prefix("-- distributed by ") {
            Some(column) => Placement::Distributed(first_word(column)),
            None if comment == "-- local" => Placement::Local,
            None => Placement::Reference,
        }
    }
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
                placement: Placement::parse(previous),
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
    let statements = schema_tables().into_iter().filter_map(|table| {
        let name = table.name;
        match table.placement {
            Placement::Distributed(column) => Some(format!(
                "SELECT create_distributed_table('{name}', '{column}');"
            )),
            Placement::Reference => Some(format!("SELECT create_reference_table('{name}');")),
            Placement::Local => None,
        }
    });
    Vec::from_iter(statements).join("\n")
}
