/**
 * What the planner does beyond the plain way, which joins what FROM names, by the cheapest methods, and then groups and sorts. Each
 * rule gives another plan for the same rows, and asks `shared.applies` first: `alopex.disabled_planner_rules` switches it off.
 * test/scripts/rules has a script for each, with the plans without and with it.
 */
export const RULES = [
  // The query is rewritten.
  'inline-functions', // a function in SQL → its expression; in FROM → its query (session/inlining.ts)
  'inline-ctes', // WITH q AS (…), read once → a subquery in FROM (inline-ctes.ts)
  'pull-up-subqueries', // FROM (SELECT … FROM a WHERE p) s → FROM a … WHERE p (pull-up.ts)
  'subqueries-last', // … also one with subqueries in its select list: they run after joins, sorts and LIMIT (pull-up.ts)
  'compute-after-padding', // … also one that is left-joined, where its computed columns are NULL for NULLs (pull-up.ts)
  'inline-single-rows', // FROM a, (SELECT 5 AS k) p → FROM a, with 5 for p.k (single-rows.ts)
  'sublinks-to-joins', // EXISTS, IN → semijoin; NOT EXISTS → antijoin (pull-up.ts)
  'sublinks-in-joins', // … also in the ON of inner joins, and so in the WHERE of a view or subquery in FROM (pull-up.ts)
  'nested-sublinks', // … also inside each other (pull-up.ts)
  'subquery-gives-keys', // id IN (a subquery with LIMIT, groups or UNION) is a join too, where an index has id (pull-up.ts)
  'hash-exists', // an EXISTS that stays, and that no index answers more cheaply → a hashed IN (pull-up.ts)
  'group-subqueries', // (SELECT count(*) FROM b WHERE b.a = a.id) for most rows of a → a left join with b's groups (group-subqueries.ts)
  'drop-unused-columns', // what nobody reads of a subquery is not computed (pushdown.ts)
  'drop-unused-joins', // a left join by a unique key, whose columns nobody reads, is left out (unused-joins.ts)
  // Conditions go where they leave out rows soonest.
  'not-inwards', // NOT (a <> 5 AND b <> 7) → a = 5 OR b = 7 (plain-conditions.ts)
  'push-conditions', // into subqueries, below their groups and windows, into the branches of a UNION (pushdown.ts)
  'having-before-groups', // a HAVING that reads no aggregate → WHERE (pushdown.ts)
  'keys-into-subqueries', // a join's conditions go into a subquery too: a long view is run for each of a few outer rows (subquery.ts)
  'conditions-from-or', // (a.x = 1 AND b.y = 1) OR (a.x = 2 AND b.y = 2) → also a.x = 1 OR a.x = 2 (derived.ts)
  'conditions-across-equality', // a.x = b.x AND a.x = 5 → also b.x = 5; a subquery b gets other comparisons too (equalities.ts)
  'ask-once', // WHERE $1 AND …: what reads no row is asked before any is read (join.ts)
  'cheap-conditions-first', // before those that run a subquery for each row (conditions.ts)
  'subqueries-below-left-joins', // a condition with a subquery that asks about one side alone (join.ts)
  'subquery-as-bound', // id = (SELECT max(id) …) is planned like id = $1 (answers.ts)
  'subquery-as-key', // JOIN b ON b.id = (SELECT … a.id …) looks b up for each row of a (answers.ts)
  'implied-bounds', // LIKE 'ab%', (a, b) > (1, 2), NOT and a boolean column bound an index scan (implied-bounds.ts)
  'tightest-bound', // of a > 1 AND a > $1, the greater one bounds an index scan (key-range.ts)
  'or-by-indexes', // a = 1 OR b = 2 is looked up in an index for each (bitmap.ts)
  'group-alternatives', // of a long list of tuples, a row is compared with the few that have its values (long-or.ts)
  'remember-subqueries', // a subquery, or a costly LATERAL, runs once for each value that it reads of the row (level.ts, join-pair.ts)
  // Joins.
  'reduce-outer-joins', // a condition that rejects NULLs makes an inner join of an outer one (join.ts)
  'move-left-joins', // before or behind the inner joins and semijoins, where a long plan gains much by it (outer-order.ts)
  'null-test-to-antijoin', // LEFT JOIN b … WHERE b.id IS NULL (join.ts)
  'join-equal-columns', // a.x = b.x AND b.x = c.x: a may be joined with c first (equal-columns.ts)
  'keys-into-joins', // an outer join, or the joins on its padded side, are run for each of a few rows (join-pair.ts)
  'keep-smaller-side', // the side with fewer rows is hashed or kept, also of outer, semi- and antijoins (join-pair.ts)
  'semijoin-first', // EXISTS and IN before the other joins, or as the values to look up (semijoin.ts)
  'narrow-scan-to-keys', // only the stretch of a table between a hash table's least and greatest key is read (narrow.ts)
  'first-rows-of-joins', // under EXISTS, or LIMIT without an order, partners are looked up instead of hashed first (select.ts)
  'offset-below-joins', // rows that OFFSET skips are not left-joined by a unique key (order.ts)
  // Orders that rows have already.
  'drop-constant-keys', // keys of ORDER BY that are the same for all rows (constant-keys.ts)
  'order-below-joins', // with LIMIT, an index's order is kept through joins (select.ts)
  'order-after-equality', // an index (a, b) gives the order of b where a = 5 (scan.ts)
  'order-of-lists', // … and the order of a, b where a IN (1, 2) (scan.ts)
  'order-from-subquery', // a subquery's order is known outside of it (subquery.ts)
  'order-into-subqueries', // with LIMIT, a subquery is asked for the order, and the branches of a UNION ALL are merged (subquery.ts)
  'limit-into-subqueries', // LIMIT over a sorted subquery holds inside it too (limit-inside.ts)
  'sort-ties-only', // with LIMIT, an index gives the first keys, and only rows equal in them are sorted, also below groups (order.ts)
  'limit-below-windows', // windows get only the rows that LIMIT takes, and those that they look at (window-limit.ts)
  'order-below-sets', // with LIMIT, rows are in order before the select list's sets are spread out (select.ts)
  'groups-in-order', // GROUP BY and DISTINCT over rows in order need no table (grouping.ts)
  // Groups.
  'drop-dependent-keys', // GROUP BY a primary key says all of its row (grouping.ts)
  'groups-by-dependent-order', // … so with LIMIT, an index of another column of that row gives the first groups (grouping.ts)
  'distinct-by-key', // DISTINCT of columns with a primary key → GROUP BY; of one table alone, nothing (distinct.ts)
  'count-index-entries', // rows of which nothing is read are not fetched (scan.ts)
  'extremes-from-index', // min and max read an index's ends (extremes.ts)
  'top-of-groups', // DISTINCT ON and rank() <= n sort only the first rows of each group (group-top.ts)
] as const

export type Rule = (typeof RULES)[number]
