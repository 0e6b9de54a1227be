//! Contains no code. The manifest makes every binary in the workspace use the same dependency features.
