/** Small disks for nodes, which can be filled. Each is a tmpfs, so it takes root. */
import { execFileSync, spawnSync } from 'node:child_process'
import { closeSync, openSync, rmSync, writeSync } from 'node:fs'
import { join } from 'node:path'

export function canMount(folder: string): boolean {
  const can = spawnSync('mount', ['-t', 'tmpfs', 'tmpfs', folder]).status === 0
  if (can) execFileSync('umount', [folder])
  return can
}

export function mountDisk(folder: string, megabytes: number): void {
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${megabytes}m`, 'tmpfs', folder])
}

/** Lazily: when the program is stopped, its servers have only just been killed. */
export function unmountDisk(folder: string): void {
  spawnSync('umount', ['--lazy', folder])
}

/** Up to the last byte, while the node goes on writing. */
export function fillDisk(folder: string): void {
  const file = openSync(join(folder, 'filler'), 'a')
  const piece = Buffer.alloc(1 << 16)
  try {
    for (;;) writeSync(file, piece)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
  } finally {
    closeSync(file)
  }
}

export function emptyDisk(folder: string): void {
  rmSync(join(folder, 'filler'))
}
