/** In place of lzma1's own types (../tsconfig.json): those are its sources, which do not pass our stricter checks. */
export function decompress(bytes: Uint8Array): Uint8Array
