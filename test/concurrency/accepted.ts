/** Differences from PostgreSQL that are meant, each with its reason. The hunt counts them apart. */
import type { Difference } from './difference.ts'

interface Accepted {
  readonly reason: string
  /** `text`: the whole program, as PostgreSQL answers it. */
  covers(difference: Difference, text: string): boolean
}

const firstLine = (answer: string): string | undefined => answer.split('\n')[0]

const withoutKeys = (answer: string): string => answer.replaceAll(/DETAIL: Key .*? (?=is )/g, '')

export const ACCEPTED: readonly Accepted[] = [
  {
    reason:
      'A child that has waited for its parent takes the new one with that key; PostgreSQL finds only that the old one is gone',
    covers: ({ expected, got }, text) =>
      /^\d: DETAIL: .* is not present in table "a"/m.test(expected) &&
      !got.includes('ERROR') &&
      /\n\d> insert into a select g/.test(text),
  },
  {
    reason:
      'A row is free as soon as the savepoint around its change is rolled back; when an inner savepoint was released before, PostgreSQL has its waiters wait for the whole transaction',
    covers: ({ statement, expected, got }, text) =>
      text.includes(`\n${statement[0]}> release `) &&
      /^(ERROR|ROLLBACK)/.test(expected) &&
      got.startsWith(expected) &&
      /^\d: /.test(got.slice(expected.length)),
  },
  {
    reason:
      'Which of a SERIALIZABLE transaction’s conflicts is found first is up to the plan, and so is the reason code',
    covers: ({ expected, got }) =>
      expected.includes('DETAIL: Reason code: ') &&
      expected.replaceAll(/Reason code: .*/g, '') === got.replaceAll(/Reason code: .*/g, ''),
  },
  {
    reason:
      'Who waits for a row that several have locked waits for all of them: a circle is found as soon as it is closed. PostgreSQL waits for one after the other, and finds it later',
    covers: ({ expected, got }, text) =>
      expected.startsWith('… waits') && got.includes('ERROR 40P01') && text.includes('ERROR 40P01'),
  },
  {
    reason:
      'An UPDATE that waits for the key that its row is to have has not written the row yet; in PostgreSQL it has, and others wait for it',
    covers: ({ expected, got }, text) =>
      /^(… waits|ERROR 40P01)/.test(expected) &&
      /^(INSERT|UPDATE|DELETE|MERGE|ERROR 23505)/.test(got) &&
      /\n\d> update a set (id|k) = .*\n… waits/.test(text),
  },
  {
    reason:
      'Who waits for a row is told of all who have come before; PostgreSQL begins its queue anew with each version of the row',
    covers: ({ expected, got }) => expected.startsWith('… waits') && got.startsWith(expected.split('\n')[0]!),
  },
  {
    reason:
      'FOR KEY SHARE gives the row that the statement’s snapshot has when its key is still the same; PostgreSQL the newest one when whoever changed it had locked it FOR UPDATE',
    covers: ({ expected, got }, text) =>
      /\n\d> .*\bfor update\b/.test(text) &&
      /\n\d> select .* for key share( of \w)?\n… waits/.test(text) &&
      /^\d: \d.*\n\d: SELECT/m.test(expected) &&
      expected.split('\n').length === got.split('\n').length,
  },
  {
    reason:
      'Whether an UPDATE of several rows breaks a UNIQUE between them depends on the order in which it meets them: PostgreSQL takes another index',
    covers: ({ statement, expected, got }, text) =>
      /^\d> (update [aw] set v|with x as .*update a set v)/.test(statement) &&
      /unique \(v\)|unique index .* on a \(v\)/.test(text) &&
      [expected, got].some((each) => /^ERROR 23505.*"a_(v_key|part|one)"/.test(each)) &&
      [expected, got].some((each) => /^(\d.*\n)*UPDATE ([2-9])/.test(each)),
  },
  {
    reason:
      'PostgreSQL takes a row that one transaction has locked FOR UPDATE and then changed for one whose key has changed, and ends who refers to it at REPEATABLE READ; here only a change of the key counts',
    covers: ({ expected, got }, text) =>
      expected.includes('ERROR 40001: could not serialize access due to concurrent update') &&
      !got.includes('ERROR') &&
      /\n\d> .*\bfor update\b/.test(text),
  },
  {
    reason:
      'Of several rows that break a new constraint or index, each server names the one that it meets first: PostgreSQL in the order of its heap',
    covers: ({ expected, got }, text) =>
      /\n\d> (alter table \w+ add constraint|create unique index)/.test(text) &&
      expected.includes('ERROR 23') &&
      withoutKeys(expected) === withoutKeys(got),
  },
  {
    reason:
      'WITH … FOR SHARE joined to the table that is updated: PostgreSQL’s nested loop, which the hunt forces, takes its rows one at a time between the updates; here they are read first, as its hash join reads them',
    covers: ({ statement }, text) =>
      /^\d> with x as \(select .* for [a-z ]+\) update/.test(statement) ||
      /\n\d> with x as \(select .* for [a-z ]+\) update .*\n… waits/.test(text),
  },
  {
    reason:
      'Above READ COMMITTED a row that has changed since the snapshot is 40001 at once; PostgreSQL first waits for whoever had shared the lock of its old version',
    covers: ({ expected, got }) =>
      expected.startsWith('… waits for') &&
      got.startsWith('ERROR 40001: could not serialize access due to concurrent update'),
  },
  {
    reason:
      'A row that was changed and then deleted since the snapshot is called deleted here; PostgreSQL names the first of the two',
    covers: ({ expected, got }) =>
      expected.replaceAll('concurrent update', 'concurrent delete') ===
      got.replaceAll('concurrent update', 'concurrent delete'),
  },
  {
    reason:
      'A condition that reads none of the statement’s own rows is asked at the first row here, by PostgreSQL before it: without rows nothing is locked',
    covers: ({ statement, expected, got }) =>
      / and exists \(select 1 from \w+ .* for /.test(statement) &&
      /^(… waits|ERROR 55P03|ERROR 40)/.test(expected) &&
      / 0$/.test(firstLine(got) ?? ''),
  },
  {
    reason:
      'NOWAIT and SKIP LOCKED never wait here; PostgreSQL does for a row that its holder has changed twice, the second time its key',
    covers: ({ statement, expected, got }) =>
      /\b(nowait|skip locked)\b/.test(statement) && expected.startsWith('… waits') && !got.startsWith('… waits'),
  },
  {
    reason:
      'A cursor FOR KEY SHARE leaves out a row whose key its own transaction has changed since; PostgreSQL gives it when others had changed it before',
    covers: ({ statement }, text) =>
      /^\d> fetch/.test(statement) && /\n\d> declare q cursor .* for key share/.test(text),
  },
]
