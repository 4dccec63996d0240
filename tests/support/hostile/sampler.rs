/// Derives random choices from a fuzzer's input bytes. Once the input is exhausted, every choice is the first option.
pub struct Sampler<'a> {
    bytes: &'a [u8],
}

impl<'a> Sampler<'a> {
    pub fn new(bytes: &'a [u8]) -> Self {
        Sampler { bytes }
    }

    /// A number below `end`. `end` must be at least 1.
    pub fn below(&mut self, end: usize) -> usize {
        let mut number = 0;
        let mut range_covered = 1;
        while range_covered < end {
            let Some((first, rest)) = self.bytes.split_first() else {
                return 0;
            };
            self.bytes = rest;
            number = number << 8 | usize::from(*first);
            range_covered <<= 8;
        }
        number % end
    }

    pub fn pick<'t, T>(&mut self, choices: &'t [T]) -> &'t T {
        &choices[self.below(choices.len())]
    }

    /// True with a probability of 1 / `denominator`.
    pub fn one_in(&mut self, denominator: usize) -> bool {
        self.below(denominator) == denominator - 1
    }

    /// Consumes up to `max_len` bytes of the fuzzer's input.
    pub fn take_bytes(&mut self, max_len: usize) -> &'a [u8] {
        let length = self.below(max_len + 1).min(self.bytes.len());
        let (raw, rest) = self.bytes.split_at(length);
        self.bytes = rest;
        raw
    }
}
