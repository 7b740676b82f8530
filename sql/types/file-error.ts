/** What the operating system says of a file, with PostgreSQL's SQLSTATE for it (errcode_for_file_access) and C's words. */
import type { SqlState } from './error.ts'

const KNOWN: Readonly<Record<string, readonly [SqlState, string]>> = {
  EPERM: ['42501', 'Operation not permitted'],
  EACCES: ['42501', 'Permission denied'],
  EROFS: ['42501', 'Read-only file system'],
  ENOENT: ['58P01', 'No such file or directory'],
  EEXIST: ['58P02', 'File exists'],
  ENOTDIR: ['42809', 'Not a directory'],
  EISDIR: ['42809', 'Is a directory'],
  ENOTEMPTY: ['42809', 'Directory not empty'],
  ENOSPC: ['53100', 'No space left on device'],
  EDQUOT: ['53100', 'Disk quota exceeded'],
  EMFILE: ['53000', 'Too many open files'],
  ENFILE: ['53000', 'Too many open files in system'],
  EIO: ['58030', 'Input/output error'],
}

/** An error of Node's file functions. */
export const isFileError = (error: unknown): error is NodeJS.ErrnoException & { readonly code: string } =>
  typeof error === 'object' && error !== null && 'syscall' in error && 'code' in error && typeof error.code === 'string'

export function fileErrorWords(error: unknown): readonly [SqlState, string] {
  const { code, message } = error as NodeJS.ErrnoException
  return KNOWN[code ?? ''] ?? ['58030', message]
}
