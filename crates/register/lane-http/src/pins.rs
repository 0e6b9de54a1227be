//! Hashes PINs with argon2id and verifies them at sign-in.

use std::sync::atomic::{AtomicU32, Ordering};

use argon2::password_hash::{PasswordHasher, PasswordVerifier, phc::PasswordHash};
use argon2::{Algorithm, Argon2, Params, Version};
use catalog::Employee;
use model::Pin;
use providers::Random;

static MEMORY_KIB: AtomicU32 = AtomicU32::new(Params::DEFAULT_M_COST);

/// Sets the memory cost for new hashes in this process. Each hash records its own cost, so existing hashes
/// can still be verified.
pub fn set_memory_cost_for_tests(kib: u32) {
    MEMORY_KIB.store(kib.max(Params::MIN_M_COST), Ordering::Relaxed);
}

/// Uses the parameters from the OWASP password storage cheat sheet: 19 MiB, two passes and a parallelism of
/// one.
fn argon2() -> Argon2<'static> {
    let kib = MEMORY_KIB.load(Ordering::Relaxed);
    let params = Params::new(kib, Params::DEFAULT_T_COST, Params::DEFAULT_P_COST, None);
    let params = params.expect("the memory cost is at least the minimum");
    Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
}

/// Hashes a PIN and returns the hash as a PHC string.
pub fn hash(pin: &str, random: &dyn Random) -> String {
    argon2()
        .hash_password_with_salt(pin.as_bytes(), &random.next_id())
        .expect("the parameters are valid")
        .to_string()
}

/// Returns whether `pin` is the employee's PIN. This takes about 20 ms whether or not it matches.
pub fn verify_pin(employee: &Employee, pin: &Pin) -> bool {
    let hash = if employee.has_supported_pin_hash() {
        PasswordHash::new(&employee.pin_hash).ok()
    } else {
        None
    };
    let Some(hash) = hash else {
        // An unknown employee has no stored hash. Hash the PIN anyway, so that the timing does not reveal
        // whether the employee exists.
        let mut unused = [0; 32];
        let _ = argon2().hash_password_into(pin.0.as_bytes(), &[0; 16], &mut unused);
        std::hint::black_box(unused);
        return false;
    };
    argon2().verify_password(pin.0.as_bytes(), &hash).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use catalog::{EmployeeId, Role};

    /// Provides a fixed salt.
    struct Fixed;

    impl Random for Fixed {
        fn fill(&self, bytes: &mut [u8]) {
            bytes.fill(7);
        }
    }

    #[test]
    fn only_the_right_pin_matches() {
        let employee = Employee {
            id: EmployeeId::from("101"),
            name: "Ada".to_owned(),
            role: Role::Cashier,
            pin_hash: hash("4711", &Fixed),
            left: false,
        };
        assert!(
            employee
                .pin_hash
                .starts_with("$argon2id$v=19$m=19456,t=2,p=1$")
        );
        assert!(verify_pin(&employee, &Pin("4711".to_owned())));
        assert!(!verify_pin(&employee, &Pin("4712".to_owned())));
        assert!(!format!("{employee:?}").contains("argon2id"));
    }
}
