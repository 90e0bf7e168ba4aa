//! Detects invisible and bidirectional control characters, which can disguise a text.

/// Whether a character has no glyph of its own. This includes characters that some scripts and
/// emoji need. `devart_private.is_shown_as_it_is` decides where those are allowed.
pub fn is_invisible(character: char) -> bool {
    character.is_control()
        || is_joiner(character)
        || matches!(character,
        '\u{AD}' | '\u{34F}' | '\u{61C}' | '\u{115F}' | '\u{1160}' | '\u{17B4}' | '\u{17B5}'
        | '\u{180B}'..='\u{180F}' | '\u{200B}'..='\u{200F}' | '\u{2028}'..='\u{202E}'
        | '\u{2060}'..='\u{206F}' | '\u{2800}' | '\u{3164}' | '\u{FE00}'..='\u{FE0F}'
        | '\u{FEFF}' | '\u{FFA0}' | '\u{FFF0}'..='\u{FFFB}' | '\u{1BCA0}'..='\u{1BCA3}'
        | '\u{1D173}'..='\u{1D17A}' | '\u{E0000}'..='\u{E0FFF}')
}

/// Whether a character is a zero-width joiner, a non-joiner or the emoji variation selector.
pub fn is_joiner(character: char) -> bool {
    matches!(character, '\u{200C}' | '\u{200D}' | '\u{FE0F}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn characters_without_a_glyph_are_invisible() {
        for hidden in "\0\t\n\u{AD}\u{200B}\u{200D}\u{202E}\u{3164}\u{FE0F}\u{E0061}".chars() {
            assert!(is_invisible(hidden), "{hidden:?}");
        }
        for seen in "a ü漢🙂\u{3000}".chars() {
            assert!(!is_invisible(seen), "{seen:?}");
        }
    }
}
