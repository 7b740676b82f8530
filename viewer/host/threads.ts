/** In place of what hands plans and connections to other threads: a page has none, so every plan runs as it is. */
class Absent {
  constructor() {
    throw new Error('there are no threads in a browser')
  }
}

export { Absent as Lending, Absent as Threads }

export const overThreads = (): undefined => undefined
export const shownPlan = <Planned>(_session: unknown, { planned }: { readonly planned: Planned }): Planned => planned
