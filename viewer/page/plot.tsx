/** Numbers of a result against its first column: a number, a time, or just their order. */
import { useEffect, useRef } from 'preact/hooks'
import Chart from 'uplot'
import 'uplot/dist/uPlot.min.css'
import { parsed } from '../values.ts'
import type { Answer } from '../viewer.ts'

const NUMBERS: ReadonlySet<number> = new Set([20, 21, 23, 700, 701, 1700])
const TIMES: ReadonlySet<number> = new Set([1082, 1114, 1184])
const COLOURS = ['#d97706', '#2563eb', '#16a34a', '#dc2626', '#7c3aed', '#0891b2']

export const plottable = ({ columns, rows }: Answer): boolean =>
  rows.length > 1 && columns.some(({ type }, i) => NUMBERS.has(type) && (i > 0 || columns.length === 1))

export function Plot({ answer }: { answer: Answer }) {
  const place = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const { columns, rows } = answer
    const [first] = columns
    const isTime = TIMES.has(first!.type)
    const hasPlaces = columns.length > 1 && (isTime || NUMBERS.has(first!.type))
    const at = (text: string | null): number => Number(parsed(text, first!.type) ?? Number.NaN) / (isTime ? 1000 : 1)
    // NULL and infinity have no place on the axis.
    const points = rows
      .map((row, i) => ({ row, x: hasPlaces ? at(row[0]!) : i + 1 }))
      .filter(({ x }) => Number.isFinite(x))
      .sort((a, b) => a.x - b.x)
    const drawn = columns.flatMap(({ type }, i) => (NUMBERS.has(type) && (i > 0 || columns.length === 1) ? [i] : []))
    const chart = new Chart(
      {
        width: place.current!.clientWidth,
        height: 420,
        scales: { x: { time: isTime } },
        // What is no place, as a category, is written under its row.
        axes: hasPlaces
          ? [{}, {}]
          : [{ values: (_, ticks) => ticks.map((tick) => (columns.length > 1 ? (rows[tick - 1]?.[0] ?? '') : String(tick))) }, {}],
        series: [
          { label: hasPlaces ? first!.name : 'row' },
          ...drawn.map((column, i) => ({ label: columns[column]!.name, stroke: COLOURS[i % COLOURS.length]! })),
        ],
      },
      [
        points.map(({ x }) => x),
        ...drawn.map((column) => points.map(({ row }) => (row[column] === null ? null : Number(row[column])))),
      ],
      place.current!,
    )
    return () => chart.destroy()
  }, [answer])
  return <div ref={place} />
}
