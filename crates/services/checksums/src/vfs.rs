//! The VFS that adds and verifies trailers. SQLite itself only ever sees trailers of zeros.
//!
//! The unsafe code relies on SQLite's contract for a VFS: it calls a file's methods one at a time, only between
//! a successful `xOpen` and `xClose`, and with buffers of the stated length. It allocates `szOsFile` aligned
//! bytes for a file, which hold a [`CheckedFile`] followed by the underlying VFS's file.
#![allow(unsafe_code)]

use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::path::Path;
use std::sync::{Mutex, PoisonError, RwLock};
use std::{ptr, slice};

use rusqlite::{Connection, OpenFlags, ffi};

use crate::page::{self, ByteCheck, LOG_TAG, PAGE_BYTES, TRAILER_AT, TRAILER_BYTES};
use crate::wal::{self, FRAME_BYTES, FRAME_HEADER_BYTES, HEADER_BYTES};
use crate::{BROKEN_LOG_SUFFIX, CORRECTED_SUFFIX};

const DATABASE_HEADER_BYTES: usize = 100;

/// Writes share this lock and a correction holds it exclusively, so that it never undoes a concurrent write.
/// Only one process writes to a database.
static WRITING: RwLock<()> = RwLock::new(());

/// The error is a SQLite result code.
type Io<T = ()> = Result<T, c_int>;

fn io(code: c_int) -> Io {
    if code == ffi::SQLITE_OK {
        Ok(())
    } else {
        Err(code)
    }
}

fn failure(code: c_int) -> rusqlite::Error {
    rusqlite::Error::SqliteFailure(ffi::Error::new(code), None)
}

/// Opens a database with page checksums, on top of the VFS `base` or the default one.
pub fn open(path: &Path, flags: OpenFlags, base: Option<&str>) -> rusqlite::Result<Connection> {
    let name = format!("checked-{}", base.unwrap_or("default"));
    let base = base.map(CString::new).transpose()?;
    register(CString::new(name.as_str())?, base.as_deref()).map_err(failure)?;
    let connection = Connection::open_with_flags_and_vfs(path, flags, name.as_str())?;
    let mut reserved = TRAILER_BYTES as c_int;
    let operation = ffi::SQLITE_FCNTL_RESERVE_BYTES;
    // SAFETY: the connection is open, and this operation takes a pointer to an int.
    let code = unsafe {
        ffi::sqlite3_file_control(
            connection.handle(),
            ptr::null(),
            operation,
            (&raw mut reserved).cast(),
        )
    };
    io(code).map_err(failure)?;
    Ok(connection)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PageCondition {
    /// The page is intact, or has been corrected.
    Good,
    /// This is harmless if the page is free, or if the log holds a newer version of it.
    Damaged,
    PastEnd,
}

/// Reads a page from the database file, bypassing SQLite's cache, locks and log. The first page has the index
/// 0. The connection must come from [`open`].
pub fn check_page(connection: &Connection, index: u32) -> rusqlite::Result<PageCondition> {
    let mut file: *mut ffi::sqlite3_file = ptr::null_mut();
    let operation = ffi::SQLITE_FCNTL_FILE_POINTER;
    // SAFETY: this operation returns the connection's file, which nothing else uses during this call because a
    // connection is not `Sync`. Its methods show whether it is one of ours.
    let file = unsafe {
        ffi::sqlite3_file_control(
            connection.handle(),
            ptr::null(),
            operation,
            (&raw mut file).cast(),
        );
        if file.is_null() || !ptr::eq((*file).pMethods, &METHODS) {
            return Err(failure(ffi::SQLITE_MISUSE));
        }
        &*file.cast::<CheckedFile>()
    };
    match file.read_page(&mut [0; PAGE_BYTES], i64::from(index) * PAGE_BYTES as i64) {
        Ok(()) => Ok(PageCondition::Good),
        Err(ffi::SQLITE_CORRUPT) => Ok(PageCondition::Damaged),
        Err(ffi::SQLITE_IOERR_SHORT_READ) => Ok(PageCondition::PastEnd),
        Err(code) => Err(failure(code)),
    }
}

/// A copy of the underlying VFS in which only the method that opens files is replaced.
#[repr(C)]
struct CheckedVfs {
    vfs: ffi::sqlite3_vfs,
    base: *mut ffi::sqlite3_vfs,
}

fn register(name: CString, base: Option<&CStr>) -> Io {
    static REGISTERING: Mutex<()> = Mutex::new(());
    let _turn = REGISTERING.lock().unwrap_or_else(PoisonError::into_inner);
    // SAFETY: a registered VFS and its name are never freed. The inherited methods find their own `pAppData`
    // in the copy.
    unsafe {
        if !ffi::sqlite3_vfs_find(name.as_ptr()).is_null() {
            return Ok(());
        }
        let base = ffi::sqlite3_vfs_find(base.map_or(ptr::null(), CStr::as_ptr));
        if base.is_null() {
            return Err(ffi::SQLITE_NOTFOUND);
        }
        let vfs = ffi::sqlite3_vfs {
            szOsFile: (*base).szOsFile + size_of::<CheckedFile>() as c_int,
            pNext: ptr::null_mut(),
            zName: name.into_raw(),
            xOpen: Some(open_file),
            ..*base
        };
        let vfs = Box::into_raw(Box::new(CheckedVfs { vfs, base }));
        io(ffi::sqlite3_vfs_register(vfs.cast(), 0))
    }
}

/// Calls a method of an open file.
macro_rules! call {
    ($file:expr, $method:ident $(, $argument:expr)*) => {
        match (*(*$file).pMethods).$method {
            Some(method) => method($file $(, $argument)*),
            None => ffi::SQLITE_IOERR,
        }
    };
}

/// An open database or write-ahead log.
#[repr(C, align(8))]
struct CheckedFile {
    file: ffi::sqlite3_file,
    inner: *mut ffi::sqlite3_file,
    base: *mut ffi::sqlite3_vfs,
    /// SQLite keeps the name valid until the file is closed.
    name: *const c_char,
    is_log: bool,
    is_writable: bool,
    /// The offset of the page in `frame`, if the previous call supplied one.
    page_at: Option<i64>,
    /// The offset of the page that is furthest into the log. A transaction overwrites only its own frames, so
    /// a page beyond this one starts a new frame.
    appended_at: i64,
    frame: [u8; FRAME_BYTES],
}

impl CheckedFile {
    fn read_raw(&self, into: &mut [u8], at: i64) -> Io {
        // SAFETY: the file is open, and the buffer has this length.
        io(unsafe {
            call!(
                self.inner,
                xRead,
                into.as_mut_ptr().cast(),
                into.len() as c_int,
                at
            )
        })
    }

    fn write_raw(&self, bytes: &[u8], at: i64) -> Io {
        // SAFETY: the file is open, and the buffer has this length.
        io(unsafe {
            call!(
                self.inner,
                xWrite,
                bytes.as_ptr().cast(),
                bytes.len() as c_int,
                at
            )
        })
    }

    fn write_shared(&self, bytes: &[u8], at: i64) -> Io {
        let _shared = WRITING.read().unwrap_or_else(PoisonError::into_inner);
        self.write_raw(bytes, at)
    }

    /// Reads bytes, corrects them if necessary, and returns whether they are valid.
    fn read_verified(
        &self,
        into: &mut [u8],
        at: i64,
        verify: fn(&mut [u8]) -> ByteCheck,
    ) -> Io<bool> {
        self.read_raw(into, at)?;
        if verify(into) == ByteCheck::Intact {
            return Ok(true);
        }
        let _exclusive = WRITING.write().unwrap_or_else(PoisonError::into_inner);
        self.read_raw(into, at)?;
        let check = verify(into);
        // If this write fails or is lost, the next read corrects the byte again.
        if let ByteCheck::Corrected(byte) = check
            && self.is_writable
            && self.write_raw(&into[byte..=byte], at + byte as i64).is_ok()
        {
            self.leave_marker(CORRECTED_SUFFIX);
        }
        Ok(check != ByteCheck::Damaged)
    }

    fn leave_marker(&self, suffix: &str) {
        // A journal gets the permissions of its database.
        let flags =
            ffi::SQLITE_OPEN_MAIN_JOURNAL | ffi::SQLITE_OPEN_CREATE | ffi::SQLITE_OPEN_READWRITE;
        // SAFETY: the marker's name and memory outlive it, and it is closed only if it has methods.
        unsafe {
            let database = CStr::from_ptr(ffi::sqlite3_filename_database(self.name));
            // SQLite expects a file name to be surrounded by zeros.
            let name = [&[0; 4], database.to_bytes(), suffix.as_bytes(), &[0; 4]].concat();
            let mut memory = vec![0_u64; ((*self.base).szOsFile as usize).div_ceil(8)];
            let marker = memory.as_mut_ptr().cast::<ffi::sqlite3_file>();
            if let Some(open) = (*self.base).xOpen {
                open(
                    self.base,
                    name.as_ptr().add(4).cast(),
                    marker,
                    flags,
                    ptr::null_mut(),
                );
            }
            if !(*marker).pMethods.is_null() {
                call!(marker, xClose);
            }
        }
    }

    fn read_page(&self, into: &mut [u8], at: i64) -> Io {
        let is_valid = match self.read_verified(into, at, page::verify) {
            Err(ffi::SQLITE_IOERR_SHORT_READ) if into.iter().any(|byte| *byte != 0) => false,
            read => read?,
        };
        if !is_valid && self.is_log && self.is_writable {
            self.leave_marker(BROKEN_LOG_SUFFIX);
        }
        let tag = page::tag(into);
        let is_in_place = self.is_log || tag >= LOG_TAG || i64::from(tag) * PAGE_BYTES as i64 == at;
        into[TRAILER_AT..].fill(0);
        if is_valid && is_in_place {
            Ok(())
        } else {
            Err(ffi::SQLITE_CORRUPT)
        }
    }

    fn read(&self, into: &mut [u8], at: i64) -> Io {
        match (self.is_log, into.len()) {
            (_, PAGE_BYTES) => self.read_page(into, at),
            // Recovery reads whole frames, and ends the log at the first invalid one. SQLite's checksum ignores
            // the trailer, so it would accept a frame that a power cut tore just before its trailer.
            (true, FRAME_BYTES) => {
                if !self.read_verified(into, at, wal::verify_frame)? {
                    into[..FRAME_HEADER_BYTES].fill(0);
                }
                Ok(())
            }
            (true, HEADER_BYTES) if at == 0 => {
                self.read_raw(into, 0)?;
                let mut start = [0; HEADER_BYTES + FRAME_BYTES];
                if !wal::is_valid_header(into) {
                    match self.read_verified(&mut start, 0, wal::verify_header) {
                        Ok(_) => into.copy_from_slice(&start[..HEADER_BYTES]),
                        Err(ffi::SQLITE_IOERR_SHORT_READ) => {}
                        Err(code) => return Err(code),
                    }
                }
                Ok(())
            }
            (true, _) => self.read_raw(into, at),
            // SQLite looks at the header before it recovers from a crash, so the page may still be torn.
            (false, len) if at + len as i64 <= DATABASE_HEADER_BYTES as i64 => {
                let mut page = [0; PAGE_BYTES];
                if self.read_page(&mut page, 0).is_err() {
                    return self.read_raw(into, at);
                }
                into.copy_from_slice(&page[at as usize..][..len]);
                Ok(())
            }
            (false, _) => Err(ffi::SQLITE_CORRUPT),
        }
    }

    fn write(&mut self, bytes: &[u8], at: i64) -> Io {
        let previous = self.page_at.take();
        match (self.is_log, bytes.len()) {
            (is_log, PAGE_BYTES) if bytes[TRAILER_AT..] == [0; TRAILER_BYTES] => {
                let index = (at / PAGE_BYTES as i64) as u32;
                let page = &mut self.frame[FRAME_HEADER_BYTES..];
                page.copy_from_slice(bytes);
                self.page_at = Some(at);
                if is_log && at > self.appended_at {
                    // The frame's header follows at once, and both are written together.
                    return Ok(());
                }

                page::write_trailer(page, if is_log { LOG_TAG } else { index });
                self.write_shared(&self.frame[FRAME_HEADER_BYTES..], at)
            }
            // SQLite writes a frame's header after its page. The same write updates the page's tag.
            (true, FRAME_HEADER_BYTES) => {
                let page_at = at + FRAME_HEADER_BYTES as i64;
                self.appended_at = self.appended_at.max(page_at);
                if previous != Some(page_at) {
                    let mut page = [0; PAGE_BYTES];
                    self.read_page(&mut page, page_at)?;
                    self.frame[FRAME_HEADER_BYTES..].copy_from_slice(&page);
                }
                let (header, page) = self.frame.split_at_mut(FRAME_HEADER_BYTES);
                header.copy_from_slice(bytes);
                page::write_trailer(page, wal::frame_tag(bytes));
                self.write_shared(&self.frame, at)
            }
            (true, HEADER_BYTES) => {
                self.appended_at = 0;
                self.write_shared(bytes, at)
            }
            // The database has another page size, or no room for trailers.
            _ => Err(ffi::SQLITE_IOERR_DATA),
        }
    }
}

unsafe extern "C" fn open_file(
    vfs: *mut ffi::sqlite3_vfs,
    name: ffi::sqlite3_filename,
    file: *mut ffi::sqlite3_file,
    flags: c_int,
    out_flags: *mut c_int,
) -> c_int {
    // SAFETY: `vfs` comes from `register`, so `file` has room for both files. SQLite closes a file if and only
    // if it has methods.
    unsafe {
        (*file).pMethods = ptr::null();
        let base = (*vfs.cast::<CheckedVfs>()).base;
        let Some(open) = (*base).xOpen else {
            return ffi::SQLITE_CANTOPEN;
        };
        if name.is_null() || flags & (ffi::SQLITE_OPEN_MAIN_DB | ffi::SQLITE_OPEN_WAL) == 0 {
            return open(base, name, file, flags, out_flags);
        }
        let file = file.cast::<CheckedFile>();
        let inner = file.add(1).cast::<ffi::sqlite3_file>();
        (*inner).pMethods = ptr::null();
        let code = open(base, name, inner, flags, out_flags);
        if !(*inner).pMethods.is_null() {
            let is_log = flags & ffi::SQLITE_OPEN_WAL != 0;
            // SQLite opens the log for writing even if the connection is read-only.
            let is_writable = if is_log {
                (*ffi::sqlite3_database_file_object(name).cast::<CheckedFile>()).is_writable
            } else {
                flags & ffi::SQLITE_OPEN_READWRITE != 0
            };
            file.write(CheckedFile {
                file: ffi::sqlite3_file { pMethods: &METHODS },
                inner,
                base,
                name,
                is_log,
                is_writable,
                page_at: None,
                appended_at: 0,
                frame: [0; FRAME_BYTES],
            });
        }
        code
    }
}

unsafe extern "C" fn read(
    file: *mut ffi::sqlite3_file,
    into: *mut c_void,
    len: c_int,
    at: i64,
) -> c_int {
    // SAFETY: the file is open, and SQLite passes a buffer of `len` bytes, which is initialized first.
    let read = unsafe {
        ptr::write_bytes(into.cast::<u8>(), 0, len as usize);
        (*file.cast::<CheckedFile>()).read(slice::from_raw_parts_mut(into.cast(), len as usize), at)
    };
    read.err().unwrap_or(ffi::SQLITE_OK)
}

unsafe extern "C" fn write(
    file: *mut ffi::sqlite3_file,
    from: *const c_void,
    len: c_int,
    at: i64,
) -> c_int {
    // SAFETY: the file is open, and SQLite passes `len` bytes.
    let written = unsafe {
        (*file.cast::<CheckedFile>()).write(slice::from_raw_parts(from.cast(), len as usize), at)
    };
    written.err().unwrap_or(ffi::SQLITE_OK)
}

/// Tells SQLite to read whole pages only.
unsafe extern "C" fn device_characteristics(file: *mut ffi::sqlite3_file) -> c_int {
    // SAFETY: the file is open.
    let all = unsafe { call!((*file.cast::<CheckedFile>()).inner, xDeviceCharacteristics) };
    all & !ffi::SQLITE_IOCAP_SUBPAGE_READ
}

unsafe extern "C" fn shm_barrier(file: *mut ffi::sqlite3_file) {
    // SAFETY: the file is open.
    unsafe {
        let inner = (*file.cast::<CheckedFile>()).inner;
        if let Some(barrier) = (*(*inner).pMethods).xShmBarrier {
            barrier(inner);
        }
    }
}

/// Defines a method that calls the same method of the underlying file.
macro_rules! forward {
    ($method:ident $(, $argument:ident: $type:ty)*) => {{
        unsafe extern "C" fn forward(file: *mut ffi::sqlite3_file $(, $argument: $type)*) -> c_int {
            // SAFETY: the file is open, and the arguments are SQLite's.
            unsafe { call!((*file.cast::<CheckedFile>()).inner, $method $(, $argument)*) }
        }
        Some(forward)
    }};
}

/// Version 2 has no memory mapping, which would bypass the checks.
static METHODS: ffi::sqlite3_io_methods = ffi::sqlite3_io_methods {
    iVersion: 2,
    xClose: forward!(xClose),
    xRead: Some(read),
    xWrite: Some(write),
    xTruncate: forward!(xTruncate, size: i64),
    xSync: forward!(xSync, flags: c_int),
    xFileSize: forward!(xFileSize, size: *mut i64),
    xLock: forward!(xLock, level: c_int),
    xUnlock: forward!(xUnlock, level: c_int),
    xCheckReservedLock: forward!(xCheckReservedLock, result: *mut c_int),
    xFileControl: forward!(xFileControl, operation: c_int, argument: *mut c_void),
    xSectorSize: forward!(xSectorSize),
    xDeviceCharacteristics: Some(device_characteristics),
    xShmMap: forward!(xShmMap, region: c_int, size: c_int, extend: c_int, at: *mut *mut c_void),
    xShmLock: forward!(xShmLock, offset: c_int, count: c_int, flags: c_int),
    xShmBarrier: Some(shm_barrier),
    xShmUnmap: forward!(xShmUnmap, delete: c_int),
    xFetch: None,
    xUnfetch: None,
};
