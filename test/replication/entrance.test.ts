/** Who may join after coming in where clients connect. */
import { expect, test } from 'vitest'
import { NODE_SUBJECT } from '../../replication/transport/certificate.ts'
import { Entrance, tokenLogin } from '../../server/cluster/members/entrance.ts'

test('nodes with certificates come in at once and all join; a token joins once', () => {
  const entrance = new Entrance(Buffer.alloc(32))
  const { user } = tokenLogin(entrance.invite())!
  expect(entrance.joins(NODE_SUBJECT)).toBe(false)
  for (const each of [NODE_SUBJECT, NODE_SUBJECT, user]) entrance.admit(each)
  expect([NODE_SUBJECT, NODE_SUBJECT, user, user].map((each) => entrance.joins(each))).toEqual([
    true,
    true,
    true,
    false,
  ])
})
