//! Combines the executions of one statement, usually into a single execution over arrays.
//!
//! PostgreSQL spends more time on starting and ending a statement than on a row, and Citus sends each statement to a worker.
//! The result is that of running the statement for each list of parameters in turn.

use hq::sql::{DISTINCT_KEYS, Params};
use itertools::Itertools;
use tokio_postgres::types::Type;

use crate::values::{Argument, Parameter, parameter_types};

/// The most rows in one `VALUES` list. Each length is a statement of its own, so lengths are powers of two.
const VALUES_ROWS_MAX: usize = 64;

/// The server that runs a statement.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Server {
    Postgres,
    /// Citus can join a table with an array only if the query concerns one shard. An insert from an array would lock every
    /// shard that it writes to until the commit, so that all writers would take turns.
    Citus,
}

/// A statement, and the arguments of each of its executions.
pub(crate) struct Executions<'a> {
    pub sql: String,
    pub types: Vec<Type>,
    pub arguments: Vec<Vec<Argument<'a>>>,
}

/// Returns as few executions as possible that have the effect of running `sql` for each of `lists`.
pub(crate) fn plan<'a>(server: Server, sql: &str, lists: &'a [Params]) -> Vec<Executions<'a>> {
    let combined = match lists {
        [] | [_] => None,
        _ if sql.trim_start().starts_with("SELECT") => {
            plan_select(server, sql, lists).map(|one| vec![one])
        }
        _ => plan_insert(server, sql, lists),
    };

    combined.unwrap_or_else(|| {
        vec![Executions {
            sql: sql.to_owned(),
            types: parameter_types(lists),
            arguments: lists.chunks(1).map(flatten).collect(),
        }]
    })
}

fn flatten(lists: &[Params]) -> Vec<Argument<'_>> {
    let values = lists.iter().flatten().map(Parameter);
    values.map(Argument::One).collect()
}

/// Returns the placeholders of a row with this 0-based position in a `VALUES` list.
fn placeholders(row: usize, columns: usize) -> String {
    let numbers = (1..=columns).map(|at| row * columns + at);
    numbers.map(|number| format!("${number}")).join(", ")
}

fn plan_insert<'a>(server: Server, sql: &str, lists: &'a [Params]) -> Option<Vec<Executions<'a>>> {
    // One statement cannot update a row twice.
    if sql.contains("DO UPDATE") && !sql.contains(DISTINCT_KEYS) {
        return None;
    }

    let places = placeholders(0, lists[0].len());
    let (head, tail) = sql.split_once(&format!("VALUES ({places})"))?;
    if head.contains('$') || tail.contains('$') || tail.trim_start().starts_with(',') {
        return None;
    }

    if server == Server::Citus {
        return Some(plan_values(head, tail, lists));
    }

    let arrays = Arrays::new(lists, |_| false)?;
    let sql = format!(
        "{head}SELECT {} FROM {}{tail}",
        arrays.substitute(&places),
        arrays.table()
    );
    Some(vec![arrays.executions(sql, [lists])])
}

/// Inserts the consecutive rows that have the same first column together. That column usually selects the shard.
fn plan_values<'a>(head: &str, tail: &str, lists: &'a [Params]) -> Vec<Executions<'a>> {
    let types = parameter_types(lists);
    let mut planned = Vec::new();

    for mut rest in lists.chunk_by(|a, b| a.first() == b.first()) {
        while !rest.is_empty() {
            let count = 1 << rest.len().min(VALUES_ROWS_MAX).ilog2();
            let (rows, later) = rest.split_at(count);
            rest = later;

            let values = (0..count)
                .map(|row| placeholders(row, types.len()))
                .join("), (");
            planned.push(Executions {
                sql: format!("{head}VALUES ({values}){tail}"),
                types: types
                    .iter()
                    .cycle()
                    .take(count * types.len())
                    .cloned()
                    .collect(),
                arguments: vec![flatten(rows)],
            });
        }
    }
    planned
}

fn plan_select<'a>(server: Server, sql: &str, lists: &'a [Params]) -> Option<Executions<'a>> {
    let groups = match server {
        Server::Postgres => vec![lists],
        Server::Citus if is_for_one_store(sql) => lists.chunk_by(|a, b| a[0] == b[0]).collect(),
        Server::Citus => return None,
    };
    if groups.len() == lists.len() {
        return None;
    }

    let arrays = Arrays::new(lists, |at| server == Server::Citus && at == 0)?;
    // The offset keeps the planner from merging the subquery into a join, which could reorder the rows and their locks.
    let sql = format!(
        "SELECT found.* FROM {}, LATERAL (SELECT * FROM ({}) found OFFSET 0) found",
        arrays.table(),
        arrays.substitute(sql)
    );
    Some(arrays.executions(sql, groups))
}

/// Whether every table in a query is limited to the store that its first parameter names.
fn is_for_one_store(sql: &str) -> bool {
    let mut tables = sql.split("FROM ").skip(1);
    let is_limited = |rest: &str| {
        let mut words = rest.split_whitespace().skip(1);
        words.next_array() == Some(["WHERE", "store", "=", "$1"])
    };
    sql.contains("FROM ") && tables.all(is_limited)
}

/// The parameters that are passed as arrays, and read from the table `arg`.
struct Arrays {
    types: Vec<Type>,
}

impl Arrays {
    /// Returns `None` if no parameter would be an array. One that is always `NULL` is not, because its type is unknown.
    fn new(lists: &[Params], is_fixed: impl Fn(usize) -> bool) -> Option<Arrays> {
        let mut types = parameter_types(lists);
        for (_, kind) in types
            .iter_mut()
            .enumerate()
            .filter(|(at, _)| !is_fixed(*at))
        {
            *kind = match *kind {
                Type::INT8 => Type::INT8_ARRAY,
                Type::TEXT => Type::TEXT_ARRAY,
                Type::BYTEA => Type::BYTEA_ARRAY,
                _ => continue,
            };
        }

        let arrays = Arrays { types };
        let has_any = arrays.numbers().next().is_some();
        has_any.then_some(arrays)
    }

    /// Whether the parameter with this 1-based number is an array.
    fn is_array(&self, number: usize) -> bool {
        let kind = self.types.get(number.wrapping_sub(1));
        kind.is_some_and(|kind| matches!(kind.kind(), tokio_postgres::types::Kind::Array(_)))
    }

    fn numbers(&self) -> impl Iterator<Item = usize> {
        (1..=self.types.len()).filter(|number| self.is_array(*number))
    }

    fn table(&self) -> String {
        format!(
            "unnest({}) AS arg ({})",
            self.numbers().map(|it| format!("${it}")).join(", "),
            self.numbers().map(|it| format!("p{it}")).join(", ")
        )
    }

    /// Replaces each parameter that is an array with its column.
    fn substitute(&self, sql: &str) -> String {
        let mut parts = sql.split('$');
        let mut replaced = parts.next().unwrap_or_default().to_owned();

        for part in parts {
            let rest = part.trim_start_matches(|c: char| c.is_ascii_digit());
            let number = part[..part.len() - rest.len()].parse();

            let is_array = number.is_ok_and(|number| self.is_array(number));
            replaced += if is_array { "arg.p" } else { "$" };
            replaced += part;
        }
        replaced
    }

    fn executions<'a>(
        self,
        sql: String,
        groups: impl IntoIterator<Item = &'a [Params]>,
    ) -> Executions<'a> {
        let arguments = groups.into_iter().map(|lists| {
            Vec::from_iter((0..self.types.len()).map(|at| {
                if self.is_array(at + 1) {
                    Argument::Each(lists.iter().map(|list| Parameter(&list[at])).collect())
                } else {
                    Argument::One(Parameter(&lists[0][at]))
                }
            }))
        });

        Executions {
            sql,
            arguments: arguments.collect(),
            types: self.types,
        }
    }
}
