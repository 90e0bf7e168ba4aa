//! Passes jsonb values between arguments, queries and results without parsing them.
//!
//! Payloads and results can be 256 KiB. Parsing and reprinting one would cost more than the claim
//! that returns it.

use std::ffi::{CStr, CString};

use devart_core::json::JsonProblem;
use devart_core::jsonb;
use pgrx::callconv::{Arg, ArgAbi, BoxRet, FcInfo};
use pgrx::datum::{Datum, UnboxDatum};
use pgrx::nullable::Nullable;
use pgrx::pgrx_sql_entity_graph::metadata::{
    ArgumentError, ReturnsError, ReturnsRef, SqlMappingRef, SqlTranslatable, TypeOrigin,
};
use pgrx::prelude::*;
use pgrx::{direct_function_call, direct_function_call_as_datum};

/// A detoasted jsonb value, including its header. It is stored in words because Postgres needs
/// aligned access to the 4-byte integers in it.
#[derive(Debug, Clone)]
pub struct RawJsonb {
    words: Vec<u64>,
    length: usize,
}

impl RawJsonb {
    /// # Safety
    /// `bytes` must point to `length` bytes of a detoasted jsonb value.
    unsafe fn copy_of(bytes: *const u8, length: usize) -> Self {
        let mut words = vec![0u64; length.div_ceil(size_of::<u64>())];
        // SAFETY: the caller guarantees the source, and `words` has room for `length` bytes.
        unsafe { std::ptr::copy_nonoverlapping(bytes, words.as_mut_ptr().cast::<u8>(), length) };
        RawJsonb { words, length }
    }

    /// Converts a serde_json value.
    pub fn of(value: &serde_json::Value) -> Self {
        RawJsonb::of_text(&value.to_string())
    }

    /// Parses JSON text that serde_json produced.
    pub fn of_text(json: &str) -> Self {
        let text = CString::new(json).expect("serde_json escapes U+0000");
        let arguments = [Some(text.as_ptr().into())];
        // SAFETY: the argument is a zero-terminated string, and the result is a jsonb.
        let raw = unsafe {
            let datum = direct_function_call_as_datum(pg_sys::jsonb_in, &arguments);
            datum.and_then(|datum| RawJsonb::from_datum(datum, false))
        };
        raw.expect("JSON is a jsonb")
    }

    /// Checks that clients can read the value and that its text is at most `most` bytes.
    ///
    /// # Errors
    /// The first [`JsonProblem`].
    pub fn check(&self, most: usize) -> Result<(), JsonProblem> {
        jsonb::check(self.container(), most)
    }

    /// Whether this is an object.
    pub fn is_object(&self) -> bool {
        jsonb::is_object(self.container())
    }

    /// Parses the value. Call `check` first, because a small jsonb can expand to a very long text.
    ///
    /// # Errors
    /// When serde_json cannot parse it.
    pub fn read(&self) -> serde_json::Result<serde_json::Value> {
        self.with_text(|text| serde_json::from_slice(text.to_bytes()))
    }

    /// Returns the bytes after the varlena header.
    fn container(&self) -> &[u8] {
        let bytes: *const u8 = self.words.as_ptr().cast();
        // SAFETY: `words` holds at least `length` bytes.
        let value = unsafe { std::slice::from_raw_parts(bytes, self.length) };
        &value[pg_sys::VARHDRSZ as usize..]
    }

    fn with_text<R>(&self, read: impl FnOnce(&CStr) -> R) -> R {
        let value: *const u8 = self.words.as_ptr().cast();
        // SAFETY: the container follows the header and is only read. The text is zero-terminated
        // and palloc'ed.
        unsafe {
            let container = value.add(pg_sys::VARHDRSZ as usize).cast_mut().cast();
            let text = pg_sys::JsonbToCString(std::ptr::null_mut(), container, self.length as i32);
            let result = read(CStr::from_ptr(text));
            pg_sys::pfree(text.cast());
            result
        }
    }

    /// Returns the value if it is a number. A number too large for a double becomes infinite.
    pub fn number(&self) -> Option<f64> {
        self.with_text(|text| text.to_str().ok()?.parse().ok())
    }

    /// Whether this is a list.
    pub fn is_list(&self) -> bool {
        self.with_text(|text| text.to_bytes().starts_with(b"["))
    }

    /// Whether `text` is an element of this list, or a key of this object.
    pub fn contains(self, text: &str) -> bool {
        let arguments = [self.into_datum(), text.into_datum()];
        // SAFETY: the arguments are a jsonb and a text.
        unsafe { direct_function_call(pg_sys::jsonb_exists, &arguments) }.unwrap_or(false)
    }
}

impl FromDatum for RawJsonb {
    unsafe fn from_polymorphic_datum(
        datum: pg_sys::Datum,
        is_null: bool,
        _type: pg_sys::Oid,
    ) -> Option<Self> {
        if is_null {
            return None;
        }
        // SAFETY: a jsonb datum is a varlena, and has a four-byte header once detoasted.
        unsafe {
            let varlena = pg_sys::pg_detoast_datum(datum.cast_mut_ptr());
            let length = pg_sys::VARSIZE_4B!(varlena).get() as usize;
            Some(RawJsonb::copy_of(varlena.cast(), length))
        }
    }
}

impl IntoDatum for RawJsonb {
    fn into_datum(self) -> Option<pg_sys::Datum> {
        // SAFETY: palloc returns aligned memory of this size, or raises an error.
        unsafe {
            let copy = pg_sys::palloc(self.length);
            let bytes: *const u8 = self.words.as_ptr().cast();
            std::ptr::copy_nonoverlapping(bytes, copy.cast::<u8>(), self.length);
            Some(copy.into())
        }
    }

    fn type_oid() -> pg_sys::Oid {
        pg_sys::JSONBOID
    }
}

unsafe impl<'fcx> ArgAbi<'fcx> for RawJsonb {
    unsafe fn unbox_arg_unchecked(arg: Arg<'_, 'fcx>) -> Self {
        // SAFETY: the argument's type is jsonb, as SqlTranslatable says.
        unsafe { arg.unbox_arg_using_from_datum() }.expect("a strict argument is not null")
    }

    unsafe fn unbox_nullable_arg(arg: Arg<'_, 'fcx>) -> Nullable<Self> {
        // SAFETY: as above.
        unsafe { arg.unbox_arg_using_from_datum() }.into()
    }
}

/// For elements of array arguments.
unsafe impl UnboxDatum for RawJsonb {
    type As<'src> = RawJsonb;

    unsafe fn unbox<'src>(datum: Datum<'src>) -> Self::As<'src>
    where
        Self: 'src,
    {
        // SAFETY: an element of a jsonb array that is not null.
        unsafe { RawJsonb::from_datum(datum.sans_lifetime(), false) }.expect("not null")
    }
}

unsafe impl BoxRet for RawJsonb {
    unsafe fn box_into<'fcx>(self, fcinfo: &mut FcInfo<'fcx>) -> Datum<'fcx> {
        match self.into_datum() {
            // SAFETY: a palloc'ed jsonb, which is what the function is declared to return.
            Some(datum) => unsafe { fcinfo.return_raw_datum(datum) },
            None => fcinfo.return_null(),
        }
    }
}

unsafe impl SqlTranslatable for RawJsonb {
    const TYPE_IDENT: &'static str = pgrx::pgrx_resolved_type!(RawJsonb);
    const TYPE_ORIGIN: TypeOrigin = TypeOrigin::External;
    const ARGUMENT_SQL: Result<SqlMappingRef, ArgumentError> = Ok(SqlMappingRef::literal("jsonb"));
    const RETURN_SQL: Result<ReturnsRef, ReturnsError> =
        Ok(ReturnsRef::One(SqlMappingRef::literal("jsonb")));
}
