//! Deprecated aliases, kept for compatibility with earlier releases.

use crate::{Draws, Time};

#[doc(hidden)]
impl Draws {
    crate::deprecated_aliases! {
        prescribe => override_next(&mut self, values: impl IntoIterator<Item = i32>);
        take_prescribed => take_unused_overrides(&mut self) -> Vec<i32>;
        like_java => from_java_seed(seed: i64) -> Self;
        keep_log => enable_log(&mut self);
    }
}

#[doc(hidden)]
impl Time {
    crate::deprecated_aliases! {
        with_unit => format_with_unit(self) -> String;
    }
}

/// Defines deprecated methods that forward to their replacements. Each row is `old_name => new_name(parameters) -> Output;`.
#[doc(hidden)]
#[macro_export]
macro_rules! deprecated_aliases {
    ($($old:ident => $new:ident $parameters:tt $(-> $output:ty)?;)*) => {
        $($crate::deprecated_aliases!(@parse [$old $new $($output)?] $parameters);)*
    };
    (@parse $row:tt (&mut self $($rest:tt)*)) => { $crate::deprecated_aliases!(@define $row self: &mut Self $($rest)*); };
    (@parse $row:tt (&self $($rest:tt)*)) => { $crate::deprecated_aliases!(@define $row self: &Self $($rest)*); };
    (@parse $row:tt (self $($rest:tt)*)) => { $crate::deprecated_aliases!(@define $row self: Self $($rest)*); };
    (@parse $row:tt ($($parameters:tt)*)) => { $crate::deprecated_aliases!(@define $row $($parameters)*); };
    (@define [$old:ident $new:ident $($output:ty)?] $($name:ident: $type:ty),*) => {
        #[deprecated = concat!("use `", stringify!($new), "`")]
        pub fn $old($($name: $type),*) $(-> $output)? {
            Self::$new($($name),*)
        }
    };
}
