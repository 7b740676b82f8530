/** In place of sql/session/nodes/passage.ts: a page has no other nodes to pass statements on to. */
export class Passage {
  constructor() {
    throw new Error('there are no other nodes in a browser')
  }
}
