/**
 * Walks any table of edges breadth first, in one snapshot and with the caller's rights. A level's nodes are grouped by the ranges
 * where their edges lie (session/functions/spread-functions.ts), and each group is one query. A node that holds such a
 * range looks the whole group up in its index and sends the edges that it finds (storage/router/far/foresight.ts). Rows, by their `kind`:
 *
 *     start      the first one
 *     edge       each once, with the step that took it and the node that it led to
 *     asked      a query that was answered: its ranges, and who holds them
 *     missing    one that was not, where the caller takes gaps: the nodes whose edges may be left out
 *
 * No node is left twice, so cycles end; a walk that is too large is an error, never a part of the answer. The caller's search_path
 * holds, for the sake of his table, so functions are named with their schema.
 */
import { DEFAULT_COLLATION } from '../../plan/collation.ts'
import type { BuiltinFunction } from '../system-tables/function-view.ts'

export const GRAPH_SCRIPT = `
CREATE TABLE IF NOT EXISTS alopex.edges (
  source text, target text, label text DEFAULT '', properties jsonb, PRIMARY KEY (source, target, label)
);
CREATE INDEX IF NOT EXISTS edges_target ON alopex.edges (target);`

/**
 * Formats of a query for the edges of some nodes. Their arguments: the near column, the far one, the table, the nodes' type, the source's
 * column and the target's. Parameters: the nodes, those that no edge is to lead to, a limit, and all nodes that were met before.
 */
const OF_NODES = `FROM %3$s e WHERE e.%1$I = ANY ($1::%4$s[])
  AND e.%2$I IS NOT NULL AND e.%2$I NOT IN (SELECT pg_catalog.unnest($2::%4$s[])) LIMIT $3`
const EDGES = `SELECT e.%5$I::text, e.%6$I::text, pg_catalog.to_json(e.*) ${OF_NODES}`
/** Equal values may print differently, as 1.0 and 1.00 do. A node keeps the text by which it was first met. */
const RESPELT_EDGES = `SELECT * FROM (
  SELECT pg_catalog.first_value(source_text) OVER (PARTITION BY source ORDER BY edge IS NOT NULL, source_text COLLATE "C"),
    pg_catalog.first_value(target_text) OVER (PARTITION BY target ORDER BY edge IS NOT NULL, target_text COLLATE "C"), edge
  FROM (
    (SELECT e.%5$I, e.%6$I, e.%5$I::text, e.%6$I::text, pg_catalog.to_json(e.*) ${OF_NODES})
    UNION ALL SELECT met::%4$s, met::%4$s, met, met, NULL FROM pg_catalog.unnest($4) met
  ) ends (source, target, source_text, target_text, edge)
) named WHERE edge IS NOT NULL`

const ARGUMENTS = [
  ['edges', 'regclass'],
  ['start', 'text'],
  ['max_depth', 'int4'],
  ['direction', 'text'],
  ['source_column', 'text'],
  ['target_column', 'text'],
  ['max_edges', 'int4'],
] as const
const DEFAULTS = ['1', "'outbound'::text", "'source'::text", "'target'::text", '10000']
const STEP = [
  ['node', 'text'],
  ['depth', 'int4'],
  ['source', 'text'],
  ['target', 'text'],
] as const

/** The start and the edges alone, and all of them. */
export const GRAPH_TRAVERSE: BuiltinFunction = {
  oid: 15_946,
  name: 'alopex_graph_traverse',
  arguments: ARGUMENTS,
  defaults: DEFAULTS,
  output: [...STEP, ['edge', 'json']],
  isStable: true,
  plpgsql: `
BEGIN
  RETURN QUERY SELECT w.node, w.depth, w.source, w.target, w.detail
  FROM pg_catalog.alopex_graph_walk(edges, start, max_depth, direction, source_column, target_column, max_edges, true) w
  WHERE w.kind IN ('start', 'edge');
END`,
}

export const GRAPH_WALK: BuiltinFunction = {
  oid: 15_975,
  name: 'alopex_graph_walk',
  arguments: [...ARGUMENTS, ['require_complete', 'bool']],
  defaults: [...DEFAULTS, 'false'],
  output: [['kind', 'text'], ...STEP, ['detail', 'json']],
  isStable: true,
  plpgsql: `
DECLARE
  callers_scans text := pg_catalog.current_setting('enable_seqscan');
  callers_dates text := pg_catalog.current_setting('DateStyle');
  callers_digits text := pg_catalog.current_setting('extra_float_digits');
  is_lossy boolean;
  node_type text;
  has_one_spelling boolean;
  is_known boolean;
  doubt text;
  way text;
  near text;
  far text;
  step text;
  part record;
  frontier text[];
  reached text[];
  behind text[] := '{}';
  told text[];
  -- Ranges that have not answered are not waited for again; with each, why.
  failed text[] := '{}';
  reasons text[] := '{}';
  reason text;
  taken integer := 0;
BEGIN
  IF direction NOT IN ('outbound', 'inbound', 'both') THEN
    RAISE invalid_parameter_value USING MESSAGE = 'direction must be outbound, inbound or both';
  END IF;
  IF max_depth NOT BETWEEN 0 AND 1000 THEN RAISE invalid_parameter_value USING MESSAGE = 'depth must be from 0 to 1000'; END IF;
  IF max_edges NOT BETWEEN 0 AND 1000000 THEN RAISE invalid_parameter_value USING MESSAGE = 'max_edges must be from 0 to 1000000'; END IF;
  -- A table that has been dropped prints as its number.
  IF edges::text = edges::pg_catalog.oid::text THEN
    RAISE undefined_table USING MESSAGE = pg_catalog.format('could not open relation with OID %s', edges);
  END IF;
  EXECUTE pg_catalog.format('SELECT pg_catalog.format_type(pg_catalog.pg_typeof(coalesce(e.%I, e.%I)), -1) FROM (SELECT) one LEFT JOIN (SELECT * FROM %s LIMIT 0) e ON true',
    source_column, target_column, edges) INTO node_type;
  IF node_type LIKE '%[]' AND max_depth > 0 THEN RAISE feature_not_supported USING MESSAGE = 'a graph whose nodes are arrays is not supported'; END IF;
  has_one_spelling := node_type IN ('smallint', 'integer', 'bigint', 'uuid', 'text', 'character varying') AND NOT EXISTS (
    SELECT FROM pg_catalog.pg_attribute a WHERE a.attrelid = edges AND a.attname IN (source_column, target_column)
      AND a.attcollation NOT IN (0, ${DEFAULT_COLLATION})
      AND NOT (SELECT c.collisdeterministic FROM pg_catalog.pg_collation c WHERE c.oid = a.attcollation));
  -- Nodes are kept as texts: these must neither lose digits, nor name a zone by letters that several have.
  is_lossy := NOT has_one_spelling
    AND NOT (node_type IN ('date', 'timestamp without time zone') AND callers_dates ~ '^((SQL|Postgres), (DMY|MDY)|German, DMY)$')
    AND (callers_dates NOT LIKE 'ISO%' OR callers_digits::integer < 1);
  IF is_lossy THEN PERFORM pg_catalog.set_config('DateStyle', 'ISO', true), pg_catalog.set_config('extra_float_digits', '1', true); END IF;
  EXECUTE pg_catalog.format('SELECT $1::%s::text', node_type) INTO node USING start;
  -- A scan of the whole table would need all of its ranges.
  IF pg_catalog.alopex_is_distributed() THEN PERFORM pg_catalog.set_config('enable_seqscan', 'off', true); END IF;
  BEGIN
    EXECUTE pg_catalog.format('SELECT CASE WHEN EXISTS (SELECT FROM %3$s e WHERE e.%1$I = $1::%4$s) THEN true
        ELSE EXISTS (SELECT FROM %3$s e WHERE e.%2$I = $1::%4$s) END',
      CASE direction WHEN 'inbound' THEN target_column ELSE source_column END,
      CASE direction WHEN 'inbound' THEN source_column ELSE target_column END, edges, node_type) INTO is_known USING start;
  EXCEPTION WHEN cannot_connect_now THEN
    IF require_complete THEN RAISE; END IF;
    doubt := SQLERRM;
  END;
  frontier := CASE WHEN is_known IS NOT FALSE THEN ARRAY[node] ELSE '{}' END;
  kind := 'start';
  depth := 0;
  IF is_known IS NOT FALSE THEN RETURN NEXT; END IF;
  WHILE depth < max_depth AND pg_catalog.cardinality(frontier) > 0 LOOP
    depth := depth + 1;
    reached := '{}';
    FOREACH way IN ARRAY CASE direction WHEN 'both' THEN ARRAY['outbound', 'inbound'] ELSE ARRAY[direction] END LOOP
      near := CASE way WHEN 'outbound' THEN source_column ELSE target_column END;
      far := CASE way WHEN 'outbound' THEN target_column ELSE source_column END;
      -- In both directions, the edges of these nodes have been told from their side.
      told := CASE WHEN direction <> 'both' THEN '{}' WHEN way = 'outbound' THEN behind ELSE pg_catalog.array_cat(behind, frontier) END;
      step := pg_catalog.format(CASE WHEN has_one_spelling THEN '${EDGES}' ELSE '${RESPELT_EDGES}' END,
        near, far, edges, node_type, source_column, target_column);
      FOR part IN SELECT s.*, pg_catalog.concat(s.ranges) AS name FROM pg_catalog.alopex_spread(edges, near, frontier) s LOOP
        reason := reasons[pg_catalog.array_position(failed, part.name)];
        IF reason IS NULL THEN
          kind := 'edge';
          BEGIN
            FOR source, target, detail IN EXECUTE step USING part.keys, told, max_edges - taken + 1,
              CASE WHEN NOT has_one_spelling THEN pg_catalog.array_cat(pg_catalog.array_cat(behind, frontier), reached) END LOOP
              taken := taken + 1;
              IF taken > max_edges THEN
                RAISE program_limit_exceeded USING MESSAGE = pg_catalog.format('the traversal has more than %s edges', max_edges),
                  HINT = 'Ask for less depth, or raise max_edges.';
              END IF;
              node := CASE way WHEN 'outbound' THEN target ELSE source END;
              reached := pg_catalog.array_append(reached, node);
              RETURN NEXT;
            END LOOP;
          EXCEPTION WHEN cannot_connect_now THEN
            IF require_complete THEN RAISE; END IF;
            reason := SQLERRM;
            failed := pg_catalog.array_append(failed, part.name);
            reasons := pg_catalog.array_append(reasons, reason);
          END;
        END IF;
        node := NULL;
        source := NULL;
        target := NULL;
        IF reason IS NULL THEN
          kind := 'asked';
          detail := pg_catalog.json_build_object('depth', depth, 'direction', way, 'ranges', part.ranges, 'holders', part.holders,
            'node_count', pg_catalog.cardinality(part.keys));
        ELSE
          kind := 'missing';
          detail := pg_catalog.json_build_object('depth', depth, 'direction', way, 'ranges', part.ranges, 'holders', part.holders,
            'nodes', part.keys, 'error', reason);
        END IF;
        RETURN NEXT;
      END LOOP;
    END LOOP;
    behind := pg_catalog.array_cat(behind, frontier);
    EXECUTE pg_catalog.format('SELECT ARRAY(SELECT pg_catalog.unnest($1::%1$s[]) EXCEPT SELECT pg_catalog.unnest($2::%1$s[]))::text[]', node_type) INTO frontier USING reached, behind;
  END LOOP;
  -- Whether any edge has the start is still not known.
  IF is_known IS NULL AND taken = 0 AND pg_catalog.cardinality(failed) = 0 THEN
    kind := 'missing';
    node := NULL;
    depth := 0;
    detail := pg_catalog.json_build_object('depth', 0, 'direction', direction, 'ranges', NULL, 'holders', NULL, 'nodes', ARRAY[start], 'error', doubt);
    RETURN NEXT;
  END IF;
  IF pg_catalog.alopex_is_distributed() THEN PERFORM pg_catalog.set_config('enable_seqscan', callers_scans, true); END IF;
  IF is_lossy THEN
    PERFORM pg_catalog.set_config('DateStyle', callers_dates, true), pg_catalog.set_config('extra_float_digits', callers_digits, true);
  END IF;
END`,
}
