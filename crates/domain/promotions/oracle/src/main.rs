//! Compares the engine's best price with the optimum found by HiGHS and with the greedy baseline, basket by
//! basket:
//!
//! ```text
//! LANEMESH_DATA=DIR cargo run --release --manifest-path crates/domain/promotions/oracle/Cargo.toml -- [BASKETS]
//! ```
//!
//! It first prices real baskets with 120 mixed promotions, and then some of the dense and pathological
//! baskets from `bench promotions`. It exits with status 1 if the engine and HiGHS disagree on a
//! basket that the engine marks as proven, or if the engine proves fewer than 99.9% of the real baskets
//! optimal. Building it requires cmake and libclang.

#[path = "../../tests/oracle/data.rs"]
mod data;
#[path = "../../tests/oracle/model.rs"]
mod model;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use highs::{HighsModelStatus, RowProblem, Sense};
use money::Currency;
use promotions::workload::{self, PRICING_TIME};
use promotions::{
    Basket, CompiledBook, Shopper, PricingPhase, Pricing, PromotionFile, evaluate, evaluate_greedily,
};

const PROMOTIONS: usize = 120;
const BASKETS: usize = 2_000;
/// The dense workloads, as (lines per basket, promotions).
const DENSE: [(usize, usize); 3] = [(20, 1_000), (50, 100), (50, 1_000)];
const DENSE_BASKETS: usize = 20;
/// The time limit for HiGHS on one basket.
const SECONDS_MAX: f64 = 60.0;

/// Returns the optimal objective value, or the solver's status if it found none.
fn solve(program: &model::Program) -> Result<i64, HighsModelStatus> {
    let mut problem = RowProblem::default();
    let columns: Vec<highs::Col> = program
        .columns
        .iter()
        .map(|column| problem.add_integer_column(column.gain, 0.0..=column.most))
        .collect();
    for row in &program.rows {
        let terms = row.terms.iter().map(|(at, factor)| (columns[*at], *factor));
        problem.add_row(row.least..=row.most, terms);
    }
    let mut model = problem.optimise(Sense::Maximise);
    model.make_quiet();
    model.set_option("threads", 1);
    model.set_option("mip_rel_gap", 0.0);
    model.set_option("mip_abs_gap", 0.5);
    model.set_option("mip_feasibility_tolerance", 1e-9);
    model.set_option("time_limit", SECONDS_MAX);
    let solved = model.solve();
    match solved.status() {
        HighsModelStatus::Optimal => Ok(solved.objective_value().round() as i64),
        status => Err(status),
    }
}

/// Comparison results for one workload.
#[derive(Default)]
struct Comparison {
    baskets: usize,
    equal: usize,
    proven: usize,
    wrong: usize,
    /// The total discount found by the engine, the greedy baseline and HiGHS, in cents.
    off: [i64; 3],
    /// The time per basket for the engine, the greedy baseline and HiGHS.
    times: [Vec<Duration>; 3],
}

/// Returns the total discount from per-unit and multi-buy promotions. The integer program models no other
/// kind.
fn unit_discounts(pricing: &Pricing) -> i64 {
    let of_units = pricing.applied.iter();
    let of_units = of_units.filter(|applied| applied.phase < PricingPhase::Threshold);
    of_units.map(|applied| applied.amount.minor()).sum()
}

impl Comparison {
    fn compare(&mut self, (file, book): (&PromotionFile, &CompiledBook), basket: &Basket) {
        let anonymous = Shopper::default();
        let started = Instant::now();
        let pricing = evaluate(book, basket, &anonymous, PRICING_TIME);
        self.times[0].push(started.elapsed());
        let started = Instant::now();
        let greedy = evaluate_greedily(book, basket, &anonymous, PRICING_TIME);
        self.times[1].push(started.elapsed());
        let started = Instant::now();
        let best = solve(&model::program(file, basket));
        self.times[2].push(started.elapsed());
        let got = unit_discounts(&pricing);
        self.off[0] += got;
        self.off[1] += unit_discounts(&greedy);
        self.off[2] += best.unwrap_or(0);
        self.baskets += 1;
        self.proven += usize::from(pricing.proven);
        let number = self.baskets;
        match best {
            Ok(best) if best == got => self.equal += 1,
            Ok(best) if best > got && !pricing.proven => {
                println!("basket {number}: {got} of {best}, not marked as proven");
            }
            Err(HighsModelStatus::ReachedTimeLimit) => {
                println!("basket {number}: {got}, HiGHS found no optimum within {SECONDS_MAX} s");
            }
            other => {
                self.wrong += 1;
                let proven = pricing.proven;
                println!("basket {number}: {got}, HiGHS says {other:?}, proven: {proven}");
            }
        }
    }

    fn print(mut self, what: &str) {
        let Comparison {
            baskets,
            equal,
            proven,
            wrong,
            ..
        } = self;
        println!("{what}: {baskets} baskets; equal {equal}, proven {proven}, wrong {wrong}");
        let rows = ["engine", "greedy", "HiGHS"].into_iter().zip(self.off);
        for ((who, off), times) in rows.zip(&mut self.times) {
            times.sort_unstable();
            let at = |percent: usize| {
                times.get((times.len() * percent / 100).min(times.len().saturating_sub(1)))
            };
            let ms = |percent| at(percent).map_or(0.0, |time| time.as_secs_f64() * 1e3);
            println!(
                "{who}: {off} cents off; p50 {:.3} ms, p99 {:.3} ms, worst {:.3} ms",
                ms(50),
                ms(99),
                ms(100)
            );
        }
    }
}

fn compiled(text: &str) -> (PromotionFile, CompiledBook) {
    let file = PromotionFile::parse(text).expect("the generated file should parse");
    let book = CompiledBook::compile(&file, Currency::USD).expect("the generated file should compile");
    (file, book)
}

fn main() -> ExitCode {
    let baskets = std::env::args().nth(1).and_then(|count| count.parse().ok());
    let store = data::store();
    println!("{}", store.from);
    let (file, book) = compiled(&data::mixed(&store, PROMOTIONS));
    let mut mixed = Comparison::default();
    for lines in &store.baskets {
        if mixed.baskets >= baskets.unwrap_or(BASKETS) {
            break;
        }
        let basket = workload::basket_of(lines.iter().cloned());
        let pricing = evaluate(&book, &basket, &Shopper::default(), PRICING_TIME);
        if pricing.total().is_zero() && lines.len() < 2 {
            continue;
        }
        mixed.compare((&file, &book), &basket);
    }
    let mut wrong = mixed.wrong;
    let proven = mixed.proven * 1_000 >= mixed.baskets * 999;
    mixed.print(&format!("{PROMOTIONS} mixed promotions"));
    let (by_id, by_category) = workload::index_products(&store.products);
    for (lines, count) in DENSE {
        let mut dense = Comparison::default();
        let baskets = workload::baskets_of_size(&store.baskets, lines, DENSE_BASKETS);
        for (basket, seed) in baskets.iter().zip(0..) {
            let text = workload::dense_book(&by_id, &by_category, basket, (count, seed));
            let (file, book) = compiled(&text);
            dense.compare((&file, &book), basket);
        }
        wrong += dense.wrong;
        dense.print(&format!("{lines} lines × {count} promotions, dense"));
    }
    let (text, baskets) = workload::pathological(DENSE_BASKETS);
    let (file, book) = compiled(&text);
    let mut crowded = Comparison::default();
    for basket in &baskets {
        crowded.compare((&file, &book), basket);
    }
    wrong += crowded.wrong;
    crowded.print("any 6 of 20 products, 100 bundles");
    if wrong == 0 && proven {
ExitCode::SUCCESS
} else {
ExitCode::FAILURE
}
}
