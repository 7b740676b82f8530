/** In place of sql/session/threads/lending.ts: a page has no other threads, and no connections to lend them. */
export class Lending {
  constructor() {
    throw new Error('there are no threads in a browser')
  }
}
