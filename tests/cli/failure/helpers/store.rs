// A comment names each line that DRD should show.
mod logging {
    pub fn fatal(text: &str) {
        panic!("{}", text);
    }
}

fn main() {
    logging::fatal("nothing to compact"); // fatal
}
