//! A SQLite VFS backed by a [`Mount`]. This is the simulator's only unsafe module.
//!
//! A VFS named [`VFS_NAME`] is registered with SQLite once. It looks up the mount for a path in a
//! thread-local table, because each simulation runs on one thread. A path whose mount has been dropped cannot
//! be opened.
//!
//! The unsafe code relies on SQLite calling a file's methods one at a time, only between a successful `xOpen`
//! and `xClose`, and with buffers of the stated length. A [`SimFile`] holds one pointer, created by
//! `Box::into_raw` in `xOpen` and freed in `xClose`. Everything else goes through the safe methods of
//! [`Mount`] and [`Handle`].
#![allow(unsafe_code)]

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::{CStr, c_char, c_int, c_void};
use std::ptr;
use std::slice;
use std::sync::{Arc, Once, Weak};

use rusqlite::ffi;

use super::device::{DeviceResult, SimDiskError};
use super::mount::{Handle, Mount, REGION_BYTES};

/// The name under which the VFS is registered with SQLite.
pub const VFS_NAME: &str = "simulated";
const VFS_C: &CStr = c"simulated";
/// The maximum path length, in bytes.
const PATH_BYTES_MAX: c_int = 255;
/// The Unix epoch, in milliseconds since Julian day 0. SQLite's clock is fixed at this value, since our SQL
/// never reads the time.
const EPOCH_JULIAN_MS: i64 = 210_866_760_000_000;

type FilePtr = *mut ffi::sqlite3_file;
type VfsPtr = *mut ffi::sqlite3_vfs;

thread_local! {
    static MOUNTS: RefCell<BTreeMap<String, Weak<Mount>>> = const { RefCell::new(BTreeMap::new()) };
}

/// Makes a mount available to SQLite on this thread.
pub fn register_mount(mount: &Arc<Mount>) {
    static ONCE: Once = Once::new();
    ONCE.call_once(register_vfs);
    MOUNTS.with_borrow_mut(|mounts| {
        mounts.retain(|_, mount| mount.strong_count() > 0);
        mounts.insert(mount.path.to_owned(), Arc::downgrade(mount));
    });
}

fn register_vfs() {
    #[cfg(test)]
    statements::start_counting();

    let vfs = ffi::sqlite3_vfs {
        iVersion: 2,
        szOsFile: size_of::<SimFile>() as c_int,
        mxPathname: PATH_BYTES_MAX,
        pNext: ptr::null_mut(),
        zName: VFS_C.as_ptr(),
        pAppData: ptr::null_mut(),
        xOpen: Some(open),
        xDelete: Some(delete),
        xAccess: Some(access),
        xFullPathname: Some(full_pathname),
        xDlOpen: None,
        xDlError: None,
        xDlSym: None,
        xDlClose: None,
        xRandomness: Some(randomness),
        xSleep: Some(sleep),
        xCurrentTime: None,
        xGetLastError: None,
        xCurrentTimeInt64: Some(current_time),
        xSetSystemCall: None,
        xGetSystemCall: None,
        xNextSystemCall: None,
    };
    // SAFETY: the structure is never freed or moved, as SQLite requires, and every function in it follows
    // SQLite's documented contract.
    let code = unsafe { ffi::sqlite3_vfs_register(Box::into_raw(Box::new(vfs)), 0) };
    assert_eq!(code, ffi::SQLITE_OK, "SQLite should accept the VFS");
}

/// The structure that SQLite allocates for an open file.
#[repr(C)]
struct SimFile {
    base: ffi::sqlite3_file,
    /// Created by `Box::into_raw` and valid until `close`.
    handle: *mut Handle,
}

static METHODS: ffi::sqlite3_io_methods = ffi::sqlite3_io_methods {
    iVersion: 2,
    xClose: Some(close),
    xRead: Some(read),
    xWrite: Some(write),
    xTruncate: Some(truncate),
    xSync: Some(sync),
    xFileSize: Some(file_size),
    xLock: Some(lock),
    xUnlock: Some(unlock),
    xCheckReservedLock: Some(check_reserved_lock),
    xFileControl: Some(file_control),
    xSectorSize: Some(sector_size),
    xDeviceCharacteristics: Some(device_characteristics),
    xShmMap: Some(shm_map),
    xShmLock: Some(shm_lock),
    xShmBarrier: Some(shm_barrier),
    xShmUnmap: Some(shm_unmap),
    xFetch: None,
    xUnfetch: None,
};

/// Returns the mount for a path from SQLite, and the file name within it.
///
/// # Safety
///
/// `path` must be null or a valid C string.
unsafe fn find(path: *const c_char) -> Option<(Arc<Mount>, String)> {
    if path.is_null() {
        return None;
    }
    // SAFETY: guaranteed by the caller.
    let path = unsafe { CStr::from_ptr(path) };

    let (dir, file) = path.to_str().ok()?.rsplit_once('/')?;
    let mount = MOUNTS.with_borrow(|mounts| mounts.get(dir)?.upgrade())?;
    Some((mount, file.to_owned()))
}

/// Returns the open file that SQLite's pointer refers to.
///
/// # Safety
///
/// `file` must have been opened by [`open`] and not yet closed. SQLite calls only one method of a file at a
/// time.
unsafe fn handle<'a>(file: FilePtr) -> &'a mut Handle {
    // SAFETY: guaranteed by the caller; `open` stored a pointer from `Box::into_raw`.
    unsafe { &mut *(*file.cast::<SimFile>()).handle }
}

/// Maps an outcome to a SQLite result code. `io_code` is the code to use for EIO in this operation.
fn code(done: DeviceResult, io_code: c_int) -> c_int {
    match done {
        Ok(()) => ffi::SQLITE_OK,
        Err(SimDiskError::Full) => ffi::SQLITE_FULL,
        Err(_) => io_code,
    }
}

unsafe extern "C" fn open(
    _vfs: VfsPtr,
    path: ffi::sqlite3_filename,
    file: FilePtr,
    flags: c_int,
    out_flags: *mut c_int,
) -> c_int {
    let file = file.cast::<SimFile>();
    // SAFETY: SQLite provides `szOsFile` bytes, and never closes a file whose methods are null.
    unsafe { (*file).base.pMethods = ptr::null() };
    // SAFETY: SQLite passes a C string, or null for a temporary file. Our connections keep temporary data in
    // memory, so they never open a temporary file.
    let Some((mount, name)) = (unsafe { find(path) }) else {
        return ffi::SQLITE_CANTOPEN;
    };
    let Ok(handle) = Handle::open(mount, name, flags) else {
        return ffi::SQLITE_CANTOPEN;
    };

    // SAFETY: as above; `out_flags` is null or a valid pointer from SQLite.
    unsafe {
        (*file).handle = Box::into_raw(Box::new(handle));
        (*file).base.pMethods = &METHODS;
        if !out_flags.is_null() {
            *out_flags = flags;
        }
    }
    ffi::SQLITE_OK
}

unsafe extern "C" fn close(file: FilePtr) -> c_int {
    // SAFETY: SQLite closes an open file once; the pointer is from `Box::into_raw`.
    let handle = unsafe { Box::from_raw((*file.cast::<SimFile>()).handle) };
    drop(handle);
    ffi::SQLITE_OK
}

unsafe extern "C" fn read(file: FilePtr, into: *mut c_void, len: c_int, offset: i64) -> c_int {
    // SAFETY: the file is open, and SQLite passes a buffer of `len` bytes.
    let (handle, into) = unsafe {
        (
            handle(file),
            slice::from_raw_parts_mut(into.cast(), len as usize),
        )
    };
    match handle.read(offset as usize, into) {
        Ok(read) if read == into.len() => ffi::SQLITE_OK,
        Ok(read) => {
            into[read..].fill(0);
            ffi::SQLITE_IOERR_SHORT_READ
        }
        Err(_) => ffi::SQLITE_IOERR_READ,
    }
}

unsafe extern "C" fn write(file: FilePtr, from: *const c_void, len: c_int, offset: i64) -> c_int {
    // SAFETY: the file is open, and SQLite passes `len` bytes.
    let (handle, bytes) = unsafe {
        (
            handle(file),
            slice::from_raw_parts(from.cast(), len as usize),
        )
    };
    code(
        handle.write(offset as usize, bytes),
        ffi::SQLITE_IOERR_WRITE,
    )
}

unsafe extern "C" fn truncate(file: FilePtr, len: i64) -> c_int {
    // SAFETY: the file is open.
    code(
        unsafe { handle(file) }.truncate(len as usize),
        ffi::SQLITE_IOERR_TRUNCATE,
    )
}

unsafe extern "C" fn sync(file: FilePtr, _flags: c_int) -> c_int {
    // SAFETY: the file is open.
    code(unsafe { handle(file) }.sync(), ffi::SQLITE_IOERR_FSYNC)
}

unsafe extern "C" fn file_size(file: FilePtr, size: *mut i64) -> c_int {
    // SAFETY: the file is open, and `size` is a valid pointer from SQLite.
    let done = unsafe { handle(file).size_bytes().map(|len| *size = len as i64) };
    code(done, ffi::SQLITE_IOERR_FSTAT)
}

unsafe extern "C" fn lock(file: FilePtr, level: c_int) -> c_int {
    // SAFETY: the file is open.
    unsafe { handle(file) }.lock(level)
}

unsafe extern "C" fn unlock(file: FilePtr, level: c_int) -> c_int {
    // SAFETY: the file is open.
    unsafe { handle(file) }.unlock(level);
    ffi::SQLITE_OK
}

unsafe extern "C" fn check_reserved_lock(file: FilePtr, reserved: *mut c_int) -> c_int {
    // SAFETY: the file is open, and `reserved` is a valid pointer from SQLite.
    unsafe { *reserved = c_int::from(handle(file).is_reserved()) };
    ffi::SQLITE_OK
}

unsafe extern "C" fn file_control(_file: FilePtr, _op: c_int, _arg: *mut c_void) -> c_int {
    ffi::SQLITE_NOTFOUND
}

unsafe extern "C" fn sector_size(_file: FilePtr) -> c_int {
    4096
}

unsafe extern "C" fn device_characteristics(_file: FilePtr) -> c_int {
    // Match SQLite's assumption on Unix that a torn write does not affect adjacent bytes.
    ffi::SQLITE_IOCAP_POWERSAFE_OVERWRITE
}

unsafe extern "C" fn shm_map(
    file: FilePtr,
    region: c_int,
    size: c_int,
    extend: c_int,
    at: *mut *mut c_void,
) -> c_int {
    debug_assert_eq!(size as usize, REGION_BYTES);
    // SAFETY: the file is open, and `at` is a valid pointer from SQLite. The region stays allocated and does
    // not move until the last file that mapped it unmaps it.
    unsafe { *at = handle(file).shm_map(region as usize, extend != 0) };
    ffi::SQLITE_OK
}

unsafe extern "C" fn shm_lock(file: FilePtr, offset: c_int, n: c_int, flags: c_int) -> c_int {
    let slots = offset as usize..(offset + n) as usize;
    let shared = flags & ffi::SQLITE_SHM_SHARED != 0;
    // SAFETY: the file is open.
    let handle = unsafe { handle(file) };
    if flags & ffi::SQLITE_SHM_LOCK != 0 {
        handle.shm_lock(slots, shared)
    } else {
        handle.shm_unlock(slots);
        ffi::SQLITE_OK
    }
}

unsafe extern "C" fn shm_barrier(_file: FilePtr) {}

unsafe extern "C" fn shm_unmap(file: FilePtr, _delete: c_int) -> c_int {
    // SAFETY: the file is open.
    unsafe { handle(file) }.shm_unmap();
    ffi::SQLITE_OK
}

unsafe extern "C" fn delete(_vfs: VfsPtr, path: *const c_char, sync_dir: c_int) -> c_int {
    // SAFETY: SQLite passes a C string.
    match unsafe { find(path) } {
        Some((mount, file)) => mount.delete(&file, sync_dir != 0),
        None => ffi::SQLITE_IOERR_DELETE,
    }
}

unsafe extern "C" fn access(
    _vfs: VfsPtr,
    path: *const c_char,
    _flags: c_int,
    exists: *mut c_int,
) -> c_int {
    // SAFETY: SQLite passes a C string and a valid `exists` pointer. As on Unix, an empty file counts as
    // missing.
    unsafe {
        let is_there = find(path).is_some_and(|(mount, file)| mount.has_content(&file));
        *exists = c_int::from(is_there);
    }
    ffi::SQLITE_OK
}

unsafe extern "C" fn full_pathname(
    _vfs: VfsPtr,
    path: *const c_char,
    len: c_int,
    out: *mut c_char,
) -> c_int {
    // SAFETY: SQLite passes a C string and a buffer of `len` bytes. Our paths are already absolute.
    unsafe {
        let bytes = CStr::from_ptr(path).to_bytes_with_nul();
        if bytes.len() > len as usize {
            return ffi::SQLITE_CANTOPEN;
        }
        ptr::copy_nonoverlapping(bytes.as_ptr().cast(), out, bytes.len());
    }
    ffi::SQLITE_OK
}

unsafe extern "C" fn randomness(_vfs: VfsPtr, len: c_int, out: *mut c_char) -> c_int {
    // SAFETY: SQLite passes a buffer of `len` bytes. In practice SQLite never calls this, because it gets
    // randomness from the default VFS.
    unsafe { ptr::write_bytes(out, 0, len as usize) };
    len
}

/// Returns immediately, because virtual time cannot pass inside SQLite. A connection waiting for a lock
/// retries at once and eventually gives up.
unsafe extern "C" fn sleep(_vfs: VfsPtr, us: c_int) -> c_int {
    us
}

unsafe extern "C" fn current_time(_vfs: VfsPtr, now: *mut i64) -> c_int {
    // SAFETY: `now` is a valid pointer from SQLite.
    unsafe { *now = EPOCH_JULIAN_MS };
    ffi::SQLITE_OK
}

/// Counts the SQL statements that each thread runs.
#[cfg(test)]
pub mod statements {
    use std::cell::Cell;
    use std::ffi::{c_char, c_int, c_uint, c_void};

    use rusqlite::ffi;

    thread_local! {
        static COUNT: Cell<u64> = const { Cell::new(0) };
    }

    pub fn statement_count() -> u64 {
        COUNT.get()
    }

    pub(super) fn start_counting() {
        // SAFETY: `on_open` has the signature of an extension's entry point.
        unsafe { ffi::sqlite3_auto_extension(Some(on_open)) };
    }

    unsafe extern "C" fn on_open(
        db: *mut ffi::sqlite3,
        _: *mut *mut c_char,
        _: *const ffi::sqlite3_api_routines,
    ) -> c_int {
        // SAFETY: SQLite passes an open connection, and `on_statement` ignores its arguments.
        unsafe {
            ffi::sqlite3_trace_v2(
                db,
                ffi::SQLITE_TRACE_STMT,
                Some(on_statement),
                std::ptr::null_mut(),
            )
        }
    }

    extern "C" fn on_statement(_: c_uint, _: *mut c_void, _: *mut c_void, _: *mut c_void) -> c_int {
        COUNT.set(COUNT.get() + 1);
        ffi::SQLITE_OK
    }
}
