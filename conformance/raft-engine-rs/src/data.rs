//! Generated test data: `conformance/src/raft-engine/data.ts` and the benchmark compute the same bytes.

/// The 32-bit SplitMix generator: a counter that advances by the golden ratio, mixed by multiplications and shifts.
pub struct Splitmix32(u32);

impl Splitmix32 {
    pub fn new(seed: u32) -> Self {
        Self(seed)
    }

    pub fn next_u32(&mut self) -> u32 {
        self.0 = self.0.wrapping_add(0x9e37_79b9);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 16)).wrapping_mul(0x21f0_aaad);
        mixed = (mixed ^ (mixed >> 15)).wrapping_mul(0x735a_2d97);
        mixed ^ (mixed >> 15)
    }
}

/// Values of the `state` field in JSON data, indexed by the low two bits of a random number.
const WORDS: [&str; 4] = ["pending", "active", "suspended", "closed"];

/// Generates `length` random bytes, writing each random number as four little-endian bytes.
pub fn incompressible(seed: u32, length: usize) -> Vec<u8> {
    let mut random = Splitmix32::new(seed);
    let mut bytes = Vec::with_capacity(length + 3);
    while bytes.len() < length {
        bytes.extend_from_slice(&random.next_u32().to_le_bytes());
    }
    bytes.truncate(length);
    bytes
}

/// Generates records `{"id":N,"state":"WORD","balance":N mod 100000},`, truncated to `length`. Each record uses three
/// random numbers: for the ID, the state and the balance.
pub fn json(seed: u32, length: usize) -> Vec<u8> {
    let mut random = Splitmix32::new(seed);
    let mut text = String::with_capacity(length + 80);
    while text.len() < length {
        let (id, word, balance) = (random.next_u32(), random.next_u32(), random.next_u32());
        text += &format!(r#"{{"id":{id},"state":"{}","balance":{}}},"#, WORDS[word as usize & 3], balance % 100_000);
    }
    text.truncate(length);
    text.into_bytes()
}

/// `x:HEX`, `incompressible:SEED:LENGTH` or `json:SEED:LENGTH`.
pub fn parse(spec: &str) -> Result<Vec<u8>, String> {
    let parts: Vec<&str> = spec.split(':').collect();
    match parts.as_slice() {
        ["x", hex] => parse_hex(hex),
        [kind, seed, length] => generate(
            kind,
            seed.parse().map_err(|_| format!("invalid seed: {seed}"))?,
            length.parse().map_err(|_| format!("invalid length: {length}"))?,
        ),
        _ => Err(format!("invalid data: {spec}")),
    }
}

pub fn generate(kind: &str, seed: u32, length: usize) -> Result<Vec<u8>, String> {
    match kind {
        "incompressible" => Ok(incompressible(seed, length)),
        "json" => Ok(json(seed, length)),
        _ => Err(format!("unknown kind of data: {kind}")),
    }
}

pub fn parse_hex(hex: &str) -> Result<Vec<u8>, String> {
    if !hex.len().is_multiple_of(2) || !hex.is_ascii() {
        return Err(format!("odd number of hex digits: {hex}"));
    }
    (0..hex.len())
        .step_by(2)
        .map(|at| u8::from_str_radix(&hex[at..at + 2], 16).map_err(|_| format!("invalid hex: {hex}")))
        .collect()
}

pub fn to_hex(bytes: &[u8]) -> String {
    use std::fmt::Write;
    bytes.iter().fold(String::with_capacity(bytes.len() * 2), |mut text, byte| {
        write!(text, "{byte:02x}").expect("writing to a string cannot fail");
        text
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_data_matches_typescript() {
        assert_eq!(to_hex(&incompressible(1, 11)), "72172d5ef098e414fda10e");
        assert_eq!(to_hex(&incompressible(u32::MAX, 5)), "8a1c72eb34");
        let text = r#"{"id":1580013426,"state":"pending","balance":74333},{"id":3011703609,"state":"pending","ba"#;
        assert_eq!(String::from_utf8(json(1, 90)).unwrap(), text);
    }

    #[test]
    fn parses_hex_and_generator_specs() {
        assert_eq!(parse("x:00ff").unwrap(), [0, 255]);
        assert_eq!(parse("json:7:3").unwrap(), b"{\"i");
        assert!(parse("x:0").is_err() && parse("noise:1:1").is_err());
    }
}
