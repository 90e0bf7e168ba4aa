//! The session's roles and settings.

use std::ffi::CStr;

use pgrx::pg_sys;

/// Returns the role chosen by SET ROLE, or else the login role. Security definer functions do not
/// change it.
pub fn outer() -> pg_sys::Oid {
    // SAFETY: reads the session's state.
    unsafe { pg_sys::GetOuterUserId() }
}

/// Returns the role whose privileges apply. In a security definer function, that is the function's
/// owner.
pub fn current() -> pg_sys::Oid {
    // SAFETY: reads the session's state.
    unsafe { pg_sys::GetUserId() }
}

/// Returns the name of [`outer`], or `None` if the role was dropped.
pub fn outer_name() -> Option<String> {
    // SAFETY: the call returns a palloc'ed, zero-terminated name, or null.
    unsafe { text(pg_sys::GetUserNameFromId(outer(), true)) }
}

/// Returns the OID of a role. If there is no such role, returns the invalid OID, which matches no
/// user.
pub fn role(name: &CStr) -> pg_sys::Oid {
    // SAFETY: a catalog look-up within a transaction.
    unsafe { pg_sys::get_role_oid(name.as_ptr(), true) }
}

/// Whether `member` has the privileges of `role` without SET ROLE. Always true for a superuser,
/// even if `role` does not exist.
pub fn has_rights_of(member: pg_sys::Oid, role: pg_sys::Oid) -> bool {
    // SAFETY: look-ups in the catalog's caches.
    unsafe { pg_sys::has_privs_of_role(member, role) }
}

/// Returns the value of a configuration parameter, or `None` if it is not set.
pub fn setting(name: &CStr) -> Option<String> {
    // SAFETY: the call returns null or a zero-terminated string that lives until the setting
    // changes.
    unsafe { text(pg_sys::GetConfigOption(name.as_ptr(), true, false)) }
}

/// Runs `work` as if after SET ROLE to `role`. This also works in a security definer function,
/// where SET ROLE is not allowed. Role membership is not checked, so the caller must authorize the
/// switch.
pub fn acting_as<R>(role: pg_sys::Oid, work: impl FnOnce() -> R) -> R {
    let _before = Before::taking_on(role);
    work()
}

/// The session's previous identity, restored on drop, including during an error. An abort restores
/// the current user, but not the role.
struct Before {
    user: pg_sys::Oid,
    context: i32,
    /// The role chosen by SET ROLE, or the invalid OID if there was none.
    role: pg_sys::Oid,
    was_superuser: bool,
}

impl Before {
    fn taking_on(role: pg_sys::Oid) -> Self {
        let mut before = Before {
            user: pg_sys::InvalidOid,
            context: 0,
            role: pg_sys::InvalidOid,
            was_superuser: false,
        };
        // SAFETY: reads and sets the session's state within a transaction. The security context is
        // cleared first, because the role can be set only outside a restricted context.
        unsafe {
            pg_sys::GetUserIdAndSecContext(&mut before.user, &mut before.context);
            before.role = pg_sys::GetCurrentRoleId();
            before.was_superuser =
                before.role != pg_sys::InvalidOid && pg_sys::superuser_arg(before.role);
            let is_superuser = pg_sys::superuser_arg(role);
            pg_sys::SetUserIdAndSecContext(before.user, 0);
            pg_sys::SetCurrentRoleId(role, is_superuser);
        }
        before
    }
}

impl Drop for Before {
    fn drop(&mut self) {
        // SAFETY: as above. Postgres uses the same function to reset the role in a failed
        // transaction.
        unsafe {
            pg_sys::SetUserIdAndSecContext(self.user, 0);
            pg_sys::SetCurrentRoleId(self.role, self.was_superuser);
            pg_sys::SetUserIdAndSecContext(self.user, self.context);
        }
    }
}

/// # Safety
/// `value` must be null or a zero-terminated string.
unsafe fn text(value: *const std::ffi::c_char) -> Option<String> {
    // SAFETY: the caller guarantees that a non-null value is zero-terminated.
    let value = (!value.is_null()).then(|| unsafe { CStr::from_ptr(value) })?;
    Some(value.to_string_lossy().into_owned())
}
