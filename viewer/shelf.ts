/** What a browser keeps of one snapshot: pages by number, for the file's newest tag. A browser that keeps nothing is no error. */
import { type IDBPDatabase, openDB } from 'idb'

export interface Kept {
  readonly size: number
  readonly tag: string | undefined
  /** The file's last bytes, whose checksums identify it when there is no tag. */
  readonly ending?: string
}

export interface Shelf {
  /** What was opened last under this address. */
  readonly last: Kept | undefined
  /** From now on pages are those of this file; others are forgotten when the tag is another one. */
  begin(file: Kept): Promise<void>
  forget(): Promise<void>
  count(): Promise<number>
  get(page: number): Promise<Uint8Array | undefined>
  put(pages: readonly (readonly [number, Uint8Array])[]): Promise<void>
}

const FILES = 'files'
const PAGES = 'pages'

export async function openShelf(url: string): Promise<Shelf> {
  let database: IDBPDatabase
  let last: Kept | undefined
  try {
    database = await openDB('alopex-viewer', 1, {
      upgrade(fresh) {
        fresh.createObjectStore(FILES)
        fresh.createObjectStore(PAGES)
      },
    })
    last = (await database.get(FILES, url)) as Kept | undefined
  } catch {
    // Private windows and full disks: everything is loaded each time.
    return {
      last: undefined,
      async begin() {},
      async forget() {},
      count: async () => 0,
      async get() {},
      async put() {},
    }
  }
  const everyPage = IDBKeyRange.bound([url, 0], [url, Number.POSITIVE_INFINITY])
  const forget = (): Promise<void> => database.delete(PAGES, everyPage)
  return {
    last,
    forget,
    count: () => database.count(PAGES, everyPage),
    async begin(file) {
      if (file.size === last?.size && file.tag === last.tag && file.ending === last.ending) return
      await forget()
      await database.put(FILES, file, url)
    },
    async get(page) {
      return (await database.get(PAGES, [url, page])) as Uint8Array | undefined
    },
    async put(pages) {
      const transaction = database.transaction(PAGES, 'readwrite')
      try {
        await Promise.all([
          ...pages.map(([page, bytes]) => transaction.store.put(bytes, [url, page])),
          transaction.done,
        ])
      } catch (error) {
        // No room is left: what is there stays.
        if ((error as Error).name !== 'QuotaExceededError' && (error as Error).name !== 'AbortError') throw error
      }
    },
  }
}
