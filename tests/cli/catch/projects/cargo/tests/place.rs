#[test]
fn has_directory_and_environment() {
    assert!(std::path::Path::new("Cargo.toml").exists());
    assert_eq!(std::env::var("CARGO_PKG_NAME").unwrap(), "shop-ids");
}
