// A test searches in vain for a node that is ready.
pub struct Kettle {
    is_plugged: bool,
    degrees: u32,
}

impl Kettle {
    pub fn heat(&mut self) {
        if self.is_plugged {
            self.degrees += 100;
        }
    }

    pub fn boils(&self) -> bool {
        self.degrees >= 100
    }
}

#[cfg(test)]
mod tests {
    use super::Kettle;

    #[test]
    fn tea() {
        let mut all = vec![Kettle {
            is_plugged: false,
            degrees: 20,
        }];
        all.iter_mut().for_each(Kettle::heat);
        all.iter().filter(|kettle| kettle.boils()).last().unwrap();
    }

    #[test]
    fn thread() {
        let cups: Vec<u32> = Vec::new();
        let poured = std::thread::spawn(move || cups[1]).join();
        assert!(poured.is_ok());
    }
}
