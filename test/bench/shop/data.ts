/**
 * A small shop, the same at every run. At scale 1: 20,000 customers, 5,000 products, 300,000 orders over four years with about a
 * million lines, 50,000 reviews. As in real shops, few customers and products make much of the trade, some make none, and orders
 * are numbered as they come.
 */
import { execFileSync } from 'node:child_process'
import { clientProgram, type TestServer } from '../../support/server.ts'

const TABLES = `
  create table customers (id int primary key, name text not null, email text not null unique, country text not null,
    segment text not null, signed_up date not null, referred_by int);
  create table categories (id int primary key, name text not null, parent_id int);
  create table products (id int primary key, name text not null, category_id int not null, brand text not null,
    price numeric(10, 2) not null, cost numeric(10, 2) not null, discontinued boolean not null);
  create table orders (id int primary key, customer_id int not null, ordered_at timestamp not null, status text not null,
    channel text not null, shipped_on date, coupon text, total numeric(12, 2) not null);
  create table order_lines (order_id int, line_number int, product_id int not null, quantity int not null,
    unit_price numeric(10, 2) not null, discount numeric(3, 2) not null, primary key (order_id, line_number));
  create table reviews (id int primary key, product_id int not null, customer_id int not null, stars int not null,
    written_at timestamp not null);
  create table campaigns (id int primary key, name text not null, starts_on date not null, ends_on date not null);`

const INDEXES = `
  create index on products (category_id);
  create index on orders (customer_id);
  create index on orders (ordered_at);
  create index on order_lines (product_id);
  create index on reviews (product_id);`

const COUNTRIES = ['US', 'DE', 'GB', 'FR', 'JP', 'CA', 'IT', 'ES', 'NL', 'BR', 'SE', 'PL']
const SEGMENTS = ['consumer', 'business', 'education']
const CHANNELS = ['web', 'app', 'store', 'phone']
const MATERIALS = ['Steel', 'Oak', 'Glass', 'Cotton', 'Leather', 'Bamboo', 'Copper', 'Wool']
const THINGS = ['Lamp', 'Chair', 'Bowl', 'Shelf', 'Bag', 'Clock', 'Frame', 'Mat', 'Vase', 'Desk']
const CATEGORIES = 60
const DAY_MS = 86_400_000
const OPENED = Date.UTC(2021, 0, 1)
const DAYS = 1461

/** Makes the database and fills it. It gets its name when it is whole. */
export function loadShop({ host, port }: TestServer, database: string, scale: number): void {
  const copies = Object.entries(shopRows(scale)).map(
    ([table, rows]) => `copy ${table} from stdin;\n${rows.join('')}\\.`,
  )
  const script = [
    'drop database if exists loading;\ncreate database loading;\n\\connect loading',
    TABLES,
    ...copies,
    INDEXES,
    `\\connect postgres\nalter database loading rename to ${database};\n`,
  ]
  const to = ['-h', host, '-p', `${port}`, '-U', 'postgres', '-d', 'postgres']
  execFileSync(clientProgram('psql')!, ['-Xq', '-v', 'ON_ERROR_STOP=1', ...to], {
    input: script.join('\n'),
    stdio: 'pipe',
  })
}

/** By table, as lines for COPY. */
function shopRows(scale: number): Record<string, string[]> {
  let state = 1
  const random = (): number => {
    state = (state * 48_271) % 2_147_483_647
    return state / 2_147_483_647
  }
  const below = (count: number): number => Math.floor(random() * count)
  /** Low numbers more often than high ones. */
  const favourite = (count: number): number => Math.floor(random() ** 1.7 * count)
  const pick = (names: readonly string[]): string => names[favourite(names.length)]!
  const [customerCount, productCount, orderCount] = [20_000 * scale, 5000 * scale, 300_000 * scale]

  const customers = numbered(customerCount, (id) => {
    const referrer = id > 1 && random() < 0.3 ? 1 + below(id - 1) : null
    const contact = [`Customer ${id}`, `customer${id}@example.com`]
    return line(id, ...contact, pick(COUNTRIES), pick(SEGMENTS), day(OPENED - below(700) * DAY_MS), referrer)
  })
  const categories = numbered(CATEGORIES, (id) => line(id, `category ${id}`, id <= 4 ? null : Math.floor((id - 1) / 4)))
  const prices = numbered(productCount, () => 300 + favourite(30_000))
  const products = numbered(productCount, (id) => {
    const [name, price] = [`${pick(MATERIALS)} ${pick(THINGS)} ${id}`, prices[id - 1]!]
    const cost = Math.floor(price * (0.4 + random() * 0.4))
    return line(id, name, 1 + below(CATEGORIES), `brand ${below(80)}`, money(price), money(cost), random() < 0.05)
  })

  const lines: string[] = []
  const reviews: string[] = []
  const orders = numbered(orderCount, (id) => {
    const at = OPENED + Math.floor(((id - 1 + random() * 0.9) / orderCount) * DAYS * 86_400) * 1000
    // 7919 is prime: the favourites are spread over the numbers.
    const customer = 1 + ((favourite(customerCount * 0.92) * 7919) % Math.floor(customerCount))
    let total = random() < 0.001 ? 500 : 0
    for (let number = 1, count = 1 + favourite(7.6); number <= count; number++) {
      const product = 1 + ((favourite(productCount * 0.97) * 7919) % Math.floor(productCount))
      const [quantity, price] = [1 + favourite(5), prices[product - 1]!]
      total += quantity * price
      lines.push(line(id, number, product, quantity, money(price), money(random() < 0.8 ? 0 : 5 * (1 + below(5)))))
      if (random() >= 0.05) continue
      const author = random() < 0.7 ? customer : 1 + below(customerCount)
      reviews.push(line(reviews.length + 1, product, author, 5 - favourite(5), moment(at + (3 + below(30)) * DAY_MS)))
    }
    const status = statusOf(random())
    const shipped = status === 'pending' || status === 'cancelled' ? null : day(at + favourite(9) * DAY_MS)
    const coupon = random() < 0.15 ? `SAVE${favourite(40)}` : null
    return line(id, customer, moment(at), status, pick(CHANNELS), shipped, coupon, money(total))
  })
  const campaigns = numbered(48, (id) => {
    const starts = OPENED + ((id - 1) * 30 + below(10)) * DAY_MS
    return line(id, `campaign ${id}`, day(starts), day(starts + (5 + below(25)) * DAY_MS))
  })
  return { customers, categories, products, orders, order_lines: lines, reviews, campaigns }
}

function statusOf(chance: number): string {
  if (chance < 0.02) return 'pending'
  if (chance < 0.06) return 'cancelled'
  if (chance < 0.11) return 'returned'
  return chance < 0.2 ? 'shipped' : 'delivered'
}

const numbered = <T>(count: number, make: (id: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i + 1))
const line = (...cells: (string | number | boolean | null)[]): string =>
  `${cells.map((cell) => cell ?? '\\N').join('\t')}\n`
const money = (cents: number): string => (cents / 100).toFixed(2)
const moment = (ms: number): string => new Date(ms).toISOString().slice(0, 19)
const day = (ms: number): string => moment(ms).slice(0, 10)
