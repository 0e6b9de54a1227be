//! The design tokens. Every color, size, spacing and font that the window uses is defined here.

use std::sync::Arc;

use egui::style::ScrollAnimation;
use egui::{Color32, Context, FontData, FontDefinitions, FontFamily, FontId, Visuals};
use lucide_icons::LUCIDE_FONT_BYTES;

use crate::state::ColorScheme;

const fn rgb(hex: u32) -> Color32 {
    Color32::from_rgb((hex >> 16) as u8, (hex >> 8) as u8, hex as u8)
}

/// Returns the color of the department at this position, or gray for none. White text has a contrast ratio of
/// at least 7:1 on each of them.
pub fn department_color(position: Option<usize>) -> Color32 {
    const COLORS: [u32; 12] = [
        0x7A_3E00, 0x7A_1F4B, 0x0A_4DB3, 0x5C_5200, 0x00_5C66, 0x3B_3F9E, 0x8A_2A6E, 0x1F_5673,
        0x9B_2C18, 0x5E_4630, 0x1E_6123, 0x5B_2E91,
    ];
    rgb(position.map_or(0x45_4D59, |position| COLORS[position % COLORS.len()]))
}

/// The colors of a scheme. Text has a contrast ratio of at least 7:1 against its background. Control borders
/// have a ratio of at least 3:1.
#[derive(Debug)]
pub struct Palette {
    /// The window background.
    pub canvas: Color32,
    pub surface: Color32,
    /// The background of a control while it is pressed.
    pub pressed: Color32,
    pub text: Color32,
    pub text_muted: Color32,
    /// The color of control borders.
    pub border: Color32,
    /// The color of the dividers between rows.
    pub divider: Color32,
    /// Reserved for money and savings.
    pub money: Color32,
    pub money_bg: Color32,
    pub confirm: Color32,
    pub on_confirm: Color32,
    pub accent: Color32,
    pub on_accent: Color32,
    pub accent_text: Color32,
    pub accent_bg: Color32,
    /// The background of the most recently rung-up line.
    pub newest: Color32,
    pub newest_bar: Color32,
    pub warn: Color32,
    pub warn_bg: Color32,
    /// The colors of a warning and an error that are written directly on a surface.
    pub warn_text: Color32,
    pub error_text: Color32,
    pub stop: Color32,
    pub on_stop: Color32,
    /// Reserved for returns and refunds.
    pub refund: Color32,
    pub on_refund: Color32,
    pub refund_text: Color32,
    pub refund_bg: Color32,
    pub training: Color32,
    pub on_training: Color32,
    /// The width of control borders, in points.
    pub border_width: f32,
}

static LIGHT: Palette = Palette {
    canvas: rgb(0xF2_F3F0),
    surface: WHITE,
    pressed: rgb(0xE4_E8EC),
    text: rgb(0x14_181F),
    text_muted: rgb(0x45_4D59),
    border: rgb(0x85_8C96),
    divider: rgb(0xE2_E5E6),
    money: rgb(0x07_593A),
    money_bg: rgb(0xE2_F3EA),
    confirm: rgb(0x07_593A),
    on_confirm: WHITE,
    accent: rgb(0x0A_4DB3),
    on_accent: WHITE,
    accent_text: rgb(0x0A_469F),
    accent_bg: rgb(0xE6_EEFB),
    newest: rgb(0xFF_F6D6),
    newest_bar: rgb(0xE5_A800),
    warn: rgb(0x5A_3800),
    warn_bg: rgb(0xFF_E7B3),
    warn_text: rgb(0x75_4400),
    error_text: rgb(0x9B_1118),
    stop: rgb(0x9B_1118),
    on_stop: WHITE,
    refund: rgb(0x86_1A5C),
    on_refund: WHITE,
    refund_text: rgb(0x86_1A5C),
    refund_bg: rgb(0xFB_E9F3),
    training: rgb(0x5B_1A8F),
    on_training: WHITE,
    border_width: 1.0,
};

static DARK: Palette = Palette {
    canvas: rgb(0x12_161B),
    surface: rgb(0x1B_2027),
    pressed: rgb(0x2C_343E),
    text: rgb(0xF2_F4F7),
    text_muted: rgb(0xB7_C0CC),
    border: rgb(0x73_7D8A),
    divider: rgb(0x2B_323B),
    money: rgb(0x5F_D49A),
    money_bg: rgb(0x12_2D22),
    confirm: rgb(0x5F_D49A),
    on_confirm: rgb(0x08_1A12),
    accent: rgb(0x7F_B0FF),
    on_accent: rgb(0x08_1220),
    accent_text: rgb(0x9C_C2FF),
    accent_bg: rgb(0x18_263C),
    newest: rgb(0x3A_3110),
    newest_bar: rgb(0xE5_A800),
    warn: rgb(0xFF_D98A),
    warn_bg: rgb(0x3D_2C08),
    warn_text: rgb(0xFF_D98A),
    error_text: rgb(0xFF_9C9C),
    stop: rgb(0x9B_1118),
    on_stop: WHITE,
    refund: rgb(0xF5_A3D0),
    on_refund: rgb(0x24_0818),
    refund_text: rgb(0xF5_A3D0),
    refund_bg: rgb(0x38_1429),
    training: rgb(0x5B_1A8F),
    on_training: WHITE,
    border_width: 1.0,
};

const BLACK: Color32 = rgb(0x00_0000);
const WHITE: Color32 = rgb(0xFF_FFFF);
const CYAN: Color32 = rgb(0x00_FFFF);
const YELLOW: Color32 = rgb(0xFF_FF00);

static CONTRAST: Palette = Palette {
    canvas: BLACK,
    surface: BLACK,
    pressed: rgb(0x33_3300),
    text: WHITE,
    text_muted: WHITE,
    border: WHITE,
    divider: WHITE,
    money: YELLOW,
    money_bg: BLACK,
    confirm: YELLOW,
    on_confirm: BLACK,
    accent: WHITE,
    on_accent: BLACK,
    accent_text: WHITE,
    accent_bg: BLACK,
    newest: BLACK,
    newest_bar: YELLOW,
    warn: BLACK,
    warn_bg: YELLOW,
    warn_text: YELLOW,
    error_text: YELLOW,
    stop: YELLOW,
    on_stop: BLACK,
    refund: CYAN,
    on_refund: BLACK,
    refund_text: CYAN,
    refund_bg: BLACK,
    training: WHITE,
    on_training: BLACK,
    border_width: 3.0,
};

pub fn palette(scheme: ColorScheme) -> &'static Palette {
    match scheme {
        ColorScheme::Light => &LIGHT,
        ColorScheme::Dark => &DARK,
        ColorScheme::Contrast => &CONTRAST,
    }
}

pub const SPACE_XS: f32 = 4.0;
pub const SPACE_S: f32 = 8.0;
pub const SPACE_M: f32 = 12.0;
pub const SPACE_L: f32 = 16.0;
pub const SPACE_XL: f32 = 24.0;
pub const CORNER_RADIUS: f32 = 10.0;
pub const CORNER_RADIUS_SMALL: f32 = 4.0;
/// The width of the outline around the element that takes input.
pub const FOCUS_RING_WIDTH: f32 = 2.5;

/// The minimum size of any text, which is 12 pixels on a 1024×600 screen. Text that does not fit at this size wraps.
pub const FONT_SIZE_SMALL: f32 = 15.0;
pub const FONT_SIZE_BODY: f32 = 17.0;
pub const FONT_SIZE_NAME: f32 = 20.0;
pub const FONT_SIZE_LARGE: f32 = 30.0;
pub const FONT_SIZE_PRICE: f32 = 42.0;
pub const FONT_SIZE_TOTAL: f32 = 78.0;
pub const FONT_SIZE_CHANGE: f32 = 260.0;

const STRONG: &str = "strong";
const ICONS: &str = "icons";

pub fn text(size: f32) -> FontId {
    FontId::new(size, FontFamily::Proportional)
}

pub fn small_text() -> FontId {
    text(FONT_SIZE_SMALL)
}

pub fn body_text() -> FontId {
    text(FONT_SIZE_BODY)
}

pub fn bold_font(size: f32) -> FontId {
    FontId::new(size, FontFamily::Name(STRONG.into()))
}

pub fn small_bold() -> FontId {
    bold_font(FONT_SIZE_SMALL)
}

pub fn body_bold() -> FontId {
    bold_font(FONT_SIZE_BODY)
}

pub fn name_bold() -> FontId {
    bold_font(FONT_SIZE_NAME)
}

pub fn large_bold() -> FontId {
    bold_font(FONT_SIZE_LARGE)
}

pub fn mono_font(size: f32) -> FontId {
    FontId::new(size, FontFamily::Monospace)
}

pub fn icon_font(size: f32) -> FontId {
    FontId::new(size, FontFamily::Name(ICONS.into()))
}

/// Installs the fonts and disables unwanted egui behavior.
pub fn install(ctx: &Context) {
    ctx.set_fonts(fonts());
    ctx.set_theme(egui::Theme::Light);
    ctx.set_visuals_of(egui::Theme::Light, Visuals::light());
    ctx.global_style_mut(|style| {
        style.interaction.selectable_labels = false;
        style.spacing.scroll.kinetic.rubber_band = false;
        style.animation_time = 0.0;
        style.scroll_animation = ScrollAnimation::none();
    });
    ctx.options_mut(|options| {
        // Some scanners send Ctrl key combinations, which must not zoom the window.
        options.zoom_with_keyboard = false;
        // A press counts however long it lasts. On a busy machine, even a quick tap can appear to be long.
        options.input_options.max_click_duration = f64::INFINITY;
    });
}

fn fonts() -> FontDefinitions {
    let mut fonts = FontDefinitions::default();
    let fallback = fonts.families[&FontFamily::Proportional].clone();
    let mut add = |family, name: &str, bytes: &'static [u8], fallback: &[String]| {
        let data = Arc::new(FontData::from_static(bytes));
        fonts.font_data.insert(name.to_owned(), data);
        let mut names = fallback.to_vec();
        names.insert(0, name.to_owned());
        fonts.families.insert(family, names);
    };

    add(
        FontFamily::Proportional,
        "Roboto",
        include_bytes!("../assets/fonts/Roboto-Regular.ttf"),
        &fallback,
    );
    add(
        FontFamily::Name(STRONG.into()),
        "Roboto Medium",
        include_bytes!("../assets/fonts/Roboto-Medium.ttf"),
        &fallback,
    );
    add(
        FontFamily::Name(ICONS.into()),
        "Lucide",
        LUCIDE_FONT_BYTES,
        &[],
    );
    fonts
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the contrast ratio of two colors as defined by WCAG 2.2.
    fn contrast(one: Color32, other: Color32) -> f32 {
        let light = |color: Color32| {
            let part = |value: u8| {
                let value = f32::from(value) / 255.0;
                if value <= 0.040_45 {
                    value / 12.92
                } else {
                    ((value + 0.055) / 1.055).powf(2.4)
                }
            };
            0.2126 * part(color.r()) + 0.7152 * part(color.g()) + 0.0722 * part(color.b())
        };
        let one = light(one);
        let other = light(other);
        (one.max(other) + 0.05) / (one.min(other) + 0.05)
    }

    #[test]
    fn all_schemes_have_sufficient_contrast() {
        for scheme in [ColorScheme::Light, ColorScheme::Dark, ColorScheme::Contrast] {
            let p = palette(scheme);
            let color_pairs = [
                (p.text, p.canvas),
                (p.text, p.surface),
                (p.text, p.newest),
                (p.text_muted, p.surface),
                (p.text_muted, p.canvas),
                (p.money, p.surface),
                (p.money, p.money_bg),
                (p.on_confirm, p.confirm),
                (p.on_accent, p.accent),
                (p.accent_text, p.accent_bg),
                (p.warn, p.warn_bg),
                (p.warn_text, p.surface),
                (p.error_text, p.surface),
                (p.on_stop, p.stop),
                (p.on_refund, p.refund),
                (p.refund_text, p.refund_bg),
                (p.refund_text, p.surface),
                (p.on_training, p.training),
            ];
            for (ink, under) in color_pairs {
                assert!(
                    contrast(ink, under) >= 7.0,
                    "{scheme:?}: {ink:?} on {under:?}: {}",
                    contrast(ink, under)
                );
            }
            assert!(contrast(p.border, p.surface) >= 3.0, "{scheme:?}: edges");
        }
    }
}
