//! An OS window with its egui context. It takes input events and presents the pixels that changed.

use std::num::NonZeroU32;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::{Arc, LazyLock};
use std::time::Instant;

use egui::epaint::text::{FallbackRequest, FontProvider};
use egui::{Context, Ui, ViewportBuilder, ViewportId, ViewportInfo};
use egui_system_font_provider::SystemFontProvider;
#[cfg(feature = "accessibility")]
use egui_winit::accesskit_winit;
use egui_winit::winit::event::WindowEvent;
use egui_winit::winit::event_loop::{ActiveEventLoop, EventLoopProxy};
use egui_winit::winit::window::Window;
use raster::{PixelArea, Raster};
use softbuffer::{SoftBufferError, Surface};

use crate::contents::{ContentsFile, elements};
use crate::{WindowError, theme};

/// An event that wakes the event loop from another thread.
#[derive(derive_more::From)]
pub(crate) enum Wake {
    Repaint,
    #[cfg(feature = "accessibility")]
    ScreenReader(accesskit_winit::Event),
}

/// Returns whether an event is the release of a finger or a mouse button.
pub(crate) fn ends_tap(event: &egui::Event) -> bool {
    matches!(event, egui::Event::PointerButton { pressed: false, .. })
}

pub(crate) struct Screen {
    pub context: Context,
    /// When the next frame should be drawn.
    pub repaint_at: Option<Instant>,
    input: egui_winit::State,
    info: ViewportInfo,
    raster: Raster,
    surface: Surface<Rc<Window>, Rc<Window>>,
    /// Whether the window system has discarded the window's contents, so that a full redraw is needed.
    is_exposed: bool,
    /// Whether the last frame handled a tap, which may have changed the touch targets.
    was_tapped: bool,
    pub window: Rc<Window>,
    /// The file that describes what is on screen, if one was requested.
    contents: Option<ContentsFile>,
}

impl Screen {
    #[cfg_attr(not(feature = "accessibility"), expect(unused_variables))]
    pub fn open(
        events: &ActiveEventLoop,
        waker: &EventLoopProxy<Wake>,
        viewport: ViewportBuilder,
    ) -> Result<Screen, WindowError> {
        let context = Context::default();
        theme::install(&context);

        // Item names can be in any script, so system fonts are listed and loaded on demand.
        let fonts = LazyLock::new(SystemFontProvider::new);
        let find_font = move |request: &FallbackRequest<'_>| fonts.font_for(request);
        context.add_font_provider(Arc::new(find_font));

        // A screen reader must be attached before the window is first shown.
        let window = egui_winit::create_window(&context, events, &viewport.with_visible(false));
        let window = Rc::new(window.map_err(WindowError::failed)?);

        let scale = Some(window.scale_factor() as f32);
        #[cfg_attr(not(feature = "accessibility"), expect(unused_mut))]
        let mut input =
            egui_winit::State::new(context.clone(), ViewportId::ROOT, events, scale, None, None);
        #[cfg(feature = "accessibility")]
        input.init_accesskit(events, &window, waker.clone());

        let display = softbuffer::Context::new(window.clone()).map_err(WindowError::failed)?;
        let surface = Surface::new(&display, window.clone()).map_err(WindowError::failed)?;
        window.set_visible(true);

        Ok(Screen {
            context,
            repaint_at: Some(Instant::now()),
            input,
            info: ViewportInfo::default(),
            raster: Raster::default(),
            surface,
            is_exposed: true,
            was_tapped: false,
            contents: None,
            window,
        })
    }

    /// Keeps a file up to date with the texts and touch targets on screen.
    pub fn describe_in(&mut self, path: PathBuf) {
        self.context.enable_accesskit();
        self.contents = Some(ContentsFile::new(path));
    }

    pub fn handle_event(&mut self, event: &WindowEvent) {
        self.is_exposed |= matches!(event, WindowEvent::RedrawRequested);
        if self.input.on_window_event(&self.window, event).repaint {
            self.repaint_at = Some(Instant::now());
        }
    }

    #[cfg(feature = "accessibility")]
    pub fn handle_screen_reader_event(&mut self, event: accesskit_winit::WindowEvent) {
        use accesskit_winit::WindowEvent as Reader;
        match event {
            Reader::InitialTreeRequested => self.context.enable_accesskit(),
            Reader::AccessibilityDeactivated => self.context.disable_accesskit(),
            Reader::ActionRequested(request) => self.input.on_accesskit_action_request(request),
        }
    }

    /// Adds events to the input of the next frame.
    pub fn inject_events(&mut self, events: Vec<egui::Event>) {
        if !events.is_empty() {
            self.input.egui_input_mut().events.extend(events);
            self.repaint_at = Some(Instant::now());
        }
    }

    /// Removes and returns the pending events that must wait for a later frame.
    ///
    /// Taps queue up while the machine is busy. egui reports only one click per frame, and looks for its target
    /// in the previous frame, so each tap needs one frame to handle it and another to draw the result.
    fn defer_events(&mut self) -> Vec<egui::Event> {
        let events = &mut self.input.egui_input_mut().events;
        if std::mem::take(&mut self.was_tapped) {
            return std::mem::take(events);
        }
        let tap = events.iter().position(ends_tap);
        self.was_tapped = tap.is_some();
        tap.map_or_else(Vec::new, |index| events.split_off(index + 1))
    }

    /// Runs one frame and shows it.
    pub fn run_frame(&mut self, show: impl FnMut(&mut Ui)) -> Result<(), WindowError> {
        let deferred = self.defer_events();
        let Screen {
            context,
            window,
            info,
            ..
        } = self;

        egui_winit::update_viewport_info(info, context, window, false);
        let mut input = self.input.take_egui_input(window);
        input.viewports.insert(ViewportId::ROOT, info.clone());

        let size = window.inner_size();
        let mut output = context.run_ui(input, show);
        self.raster.update_textures(&mut output.textures_delta);

        if let (Some(file), Some(tree)) =
            (&mut self.contents, &output.platform_output.accesskit_update)
        {
            file.update(elements(tree, output.pixels_per_point));
        }

        self.input
            .handle_platform_output(window, output.platform_output);
        if let Some(root) = output.viewport_output.remove(&ViewportId::ROOT) {
            self.repaint_at = Instant::now().checked_add(root.repaint_delay);
            egui_winit::process_viewport_commands(
                context,
                info,
                root.commands,
                window,
                &mut Vec::new(),
            );
        }

        self.inject_events(deferred);

        let Some((width, height)) = NonZeroU32::new(size.width).zip(NonZeroU32::new(size.height))
        else {
            return Ok(());
        };
        self.surface
            .resize(width, height)
            .map_err(WindowError::failed)?;

        let size = [size.width as usize, size.height as usize];
        let scale = output.pixels_per_point;
        let damage = self.raster.paint(&self.context, size, scale, output.shapes);
        self.present(size[0], &damage).map_err(WindowError::failed)
    }

    fn present(&mut self, width: usize, damage: &[PixelArea]) -> Result<(), SoftBufferError> {
        let is_exposed = std::mem::take(&mut self.is_exposed);
        if damage.is_empty() && !is_exposed {
            return Ok(());
        }

        let mut buffer = self.surface.buffer_mut()?;
        let pixels = self.raster.pixels();
        // A partial update works only if the buffer still holds the previous frame.
        if is_exposed || buffer.age() != 1 {
            buffer.copy_from_slice(pixels);
            return buffer.present();
        }

        let mut rects = Vec::new();
        for PixelArea { columns, rows } in damage {
            for row in rows.clone() {
                let span = row * width + columns.start..row * width + columns.end;
                buffer[span.clone()].copy_from_slice(&pixels[span]);
            }

            let [width, height] = [columns, rows]
                .map(|side| NonZeroU32::new(side.len() as u32).unwrap_or(NonZeroU32::MIN));
            let x = columns.start as u32;
            let y = rows.start as u32;
            rects.push(softbuffer::Rect {
                x,
                y,
                width,
                height,
            });
        }

        buffer.present_with_damage(&rects)
    }

    /// Returns whether the last frame is visible. Blocks until the display server has received it.
    pub fn is_shown(&mut self) -> bool {
        self.window.is_visible() != Some(false)
            && !self.raster.pixels().is_empty()
            && self.surface.buffer_mut().is_ok()
    }
}
