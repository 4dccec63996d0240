//! Deprecated aliases, kept for compatibility with earlier releases.

use crate::Draws;
use crate::Time;
#[doc(hidden)]
impl Draws {
    #[deprecated = "use `override_next`"]
    pub fn prescribe(&mut self, values: impl IntoIterator<Item = i32>) {
        self.override_next(values);
    }

    #[deprecated = "use `take_unused_overrides`"]
    pub fn take_prescribed(&mut self) -> Vec<i32> {
        self.take_unused_overrides()
    }

    #[deprecated = "use `from_java_seed`"]
    pub fn like_java(seed: i64) -> Self {
        Self::from_java_seed(seed)
    }

    #[deprecated = "use `enable_log`"]
    pub fn keep_log(&mut self) {
        self.enable_log();
    }
}

#[doc(hidden)]
impl Time {
    #[deprecated = "use `format_with_unit`"]
    pub fn with_unit(self) -> String {
        self.format_with_unit()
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
