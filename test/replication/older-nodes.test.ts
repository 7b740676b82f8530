/** While a cluster is being upgraded, what its older nodes cannot do is refused before anything is changed. */
import { expect, test } from 'vitest'
import { SHAPES_VERSION } from '../../replication/transport/version.ts'
import { Helm } from '../../server/cluster/shapes/helm.ts'
import type { Steering } from '../../server/cluster/shapes/steering.ts'

const members = [
  { id: 1, name: 'newer', version: SHAPES_VERSION },
  { id: 2, name: 'older', version: SHAPES_VERSION - 1 },
]

test.each([
  ['the primary', 1, 'ap'],
  ['a replica of the older node', 2, 'ap'],
  ['a replica of the older node', 2, 'cp'],
] as const)('%s (leader %i) refuses the consistency %s', async (_, leader, consistency) => {
  // It has no database: whatever would change one fails otherwise.
  const node = { identity: members[0], leader, isReplica: leader !== 1, agreement: {}, members: () => members }
  const helm = new Helm({ consistency: 'cp', shape: { node } } as unknown as Steering)
  await expect(helm.answer({ kind: 'consistency', consistency, quorum: undefined })).rejects.toMatchObject({
    code: '55000',
    message: 'the node "older" is of an earlier release',
  })
})
