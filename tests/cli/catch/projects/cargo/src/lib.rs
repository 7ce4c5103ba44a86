/// Doctests are left out.
///
/// ```
/// assert!(false);
/// ```
pub fn first() -> u32 {
    0
}

#[cfg(test)]
mod tests {
    #[test]
    fn starts_at_one() {
        assert_eq!(super::first(), 1, "the first id");
    }

    #[test]
    fn starts() {}

    #[test]
    #[ignore]
    fn slow() {
        panic!("an ignored test ran");
    }
}
