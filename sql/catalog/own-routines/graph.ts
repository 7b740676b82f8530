/**
 * Walks any table of edges breadth first, with one query a level, in one snapshot and with the caller's rights. The first row is the
 * start; each further one is an edge, once, with the step that took it and the node that it led to. No node is left twice, so
 * cycles end; a walk that is too large is an error, never a part of the answer. The caller's search_path holds, for the sake of his
 * table, so functions are named with their schema.
 */
import type { BuiltinFunction } from '../system-tables/function-view.ts'

export const GRAPH_SCRIPT = `
CREATE TABLE IF NOT EXISTS alopex.edges (
  source text, target text, label text DEFAULT '', properties jsonb, PRIMARY KEY (source, target, label)
);
CREATE INDEX IF NOT EXISTS edges_target ON alopex.edges (target);`

export const GRAPH_TRAVERSE: BuiltinFunction = {
  oid: 15_946,
  name: 'alopex_graph_traverse',
  arguments: [
    ['edges', 'regclass'],
    ['start', 'text'],
    ['max_depth', 'int4'],
    ['direction', 'text'],
    ['source_column', 'text'],
    ['target_column', 'text'],
    ['max_edges', 'int4'],
  ],
  defaults: ['1', "'outbound'::text", "'source'::text", "'target'::text", '10000'],
  output: [
    ['node', 'text'],
    ['depth', 'int4'],
    ['source', 'text'],
    ['target', 'text'],
    ['edge', 'json'],
  ],
  isStable: true,
  plpgsql: `
DECLARE
  kind text;
  is_known boolean;
  step text;
  frontier text[];
  reached text[];
  behind text[] := '{}';
  taken integer := 0;
BEGIN
  IF direction NOT IN ('outbound', 'inbound', 'both') THEN
    RAISE invalid_parameter_value USING MESSAGE = 'direction must be outbound, inbound or both';
  END IF;
  IF max_depth NOT BETWEEN 0 AND 1000 THEN RAISE invalid_parameter_value USING MESSAGE = 'depth must be from 0 to 1000'; END IF;
  IF max_edges NOT BETWEEN 0 AND 1000000 THEN RAISE invalid_parameter_value USING MESSAGE = 'max_edges must be from 0 to 1000000'; END IF;
  EXECUTE pg_catalog.format('SELECT pg_catalog.format_type(pg_catalog.pg_typeof(coalesce(e.%I, e.%I)), -1) FROM (SELECT) one LEFT JOIN (SELECT * FROM %s LIMIT 0) e ON true',
    source_column, target_column, edges) INTO kind;
  EXECUTE pg_catalog.format('SELECT $1::%4$s::text, CASE WHEN EXISTS (SELECT FROM %3$s e WHERE e.%1$I = $1::%4$s) THEN true
      ELSE EXISTS (SELECT FROM %3$s e WHERE e.%2$I = $1::%4$s) END',
    CASE direction WHEN 'inbound' THEN target_column ELSE source_column END,
    CASE direction WHEN 'inbound' THEN source_column ELSE target_column END, edges, kind) INTO node, is_known USING start;
  IF NOT is_known THEN RETURN; END IF;
  depth := 0;
  RETURN NEXT;
  frontier := ARRAY[node];
  -- $1: the nodes to leave now. $2: those that were left before; in both directions their edges have been told.
  step := pg_catalog.format(CASE direction
    WHEN 'outbound' THEN 'SELECT e.%2$I::text, %5$s WHERE e.%1$I = ANY ($1::%4$s[]) AND e.%2$I IS NOT NULL'
    WHEN 'inbound' THEN 'SELECT e.%1$I::text, %5$s WHERE e.%2$I = ANY ($1::%4$s[]) AND e.%1$I IS NOT NULL'
    ELSE 'SELECT e.%2$I::text, %5$s WHERE e.%1$I = ANY ($1::%4$s[]) AND e.%2$I NOT IN (SELECT pg_catalog.unnest($2::%4$s[])) AND e.%2$I IS NOT NULL
      UNION ALL SELECT e.%1$I::text, %5$s WHERE e.%2$I = ANY ($1::%4$s[]) AND e.%1$I NOT IN (SELECT pg_catalog.unnest(pg_catalog.array_cat($1, $2)::%4$s[]))' END,
    source_column, target_column, edges, kind,
    pg_catalog.format('e.%I::text, e.%I::text, pg_catalog.to_json(e.*) FROM %s e', source_column, target_column, edges)) || ' LIMIT $3';
  WHILE depth < max_depth AND pg_catalog.cardinality(frontier) > 0 LOOP
    depth := depth + 1;
    reached := '{}';
    FOR node, source, target, edge IN EXECUTE step USING frontier, behind, max_edges - taken + 1 LOOP
      taken := taken + 1;
      IF taken > max_edges THEN
        RAISE program_limit_exceeded USING MESSAGE = pg_catalog.format('the traversal has more than %s edges', max_edges),
          HINT = 'Ask for less depth, or raise max_edges.';
      END IF;
      reached := pg_catalog.array_append(reached, node);
      RETURN NEXT;
    END LOOP;
    behind := pg_catalog.array_cat(behind, frontier);
    EXECUTE pg_catalog.format('SELECT ARRAY(SELECT pg_catalog.unnest($1::%1$s[]) EXCEPT SELECT pg_catalog.unnest($2::%1$s[]))::text[]', kind) INTO frontier USING reached, behind;
  END LOOP;
END`,
}
