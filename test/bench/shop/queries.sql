-- What an analyst asks of a shop (data.ts). Each query has its name in the line above it, and an order without ties.

-- revenue by month
select date_trunc('month', ordered_at) as month, count(*) as orders, sum(total) as revenue
from orders where status <> 'cancelled' group by 1 order by 1;

-- orders by status and channel
select status, channel, count(*), round(avg(total), 2) from orders group by status, channel order by status, channel;

-- the newest orders with their customers
select o.*, c.name from orders o join customers c on c.id = o.customer_id order by o.ordered_at desc limit 50;

-- a later page of orders
select o.id, o.ordered_at, o.total, c.name, c.country
from orders o left join customers c on c.id = o.customer_id order by o.ordered_at desc limit 50 offset 2000;

-- the best customers
select c.id, c.name, count(*) as orders, sum(o.total) as spent
from customers c join orders o on o.customer_id = c.id group by c.id order by spent desc, c.id limit 20;

-- revenue by country and year
select c.country, extract(year from o.ordered_at) as year, sum(o.total)
from orders o join customers c on c.id = o.customer_id where o.status = 'delivered' group by 1, 2 order by 1, 2;

-- the best-selling products
select p.name, sum(l.quantity) as units, sum(l.quantity * l.unit_price) as revenue
from order_lines l join products p on p.id = l.product_id group by p.name order by revenue desc, p.name limit 10;

-- margin by category in a quarter
select g.name, sum(l.quantity * (l.unit_price * (1 - l.discount) - p.cost)) as margin
from order_lines l
join orders o on o.id = l.order_id
join products p on p.id = l.product_id
join categories g on g.id = p.category_id
where o.ordered_at >= '2023-04-01' and o.ordered_at < '2023-07-01'
group by g.name order by margin desc, g.name;

-- customers who never ordered
select c.id, c.email from customers c where not exists (select 1 from orders o where o.customer_id = c.id) order by c.id;

-- products never sold
select p.id, p.name from products p left join order_lines l on l.product_id = p.id where l.order_id is null order by p.id;

-- products without a review
select count(*) from products where id not in (select product_id from reviews);

-- customers with a large order
select segment, count(*) from customers c
where exists (select 1 from orders o where o.customer_id = c.id and o.total > 3000) group by segment order by segment;

-- the last order of each customer
select distinct on (customer_id) customer_id, id, ordered_at, total from orders order by customer_id, ordered_at desc;

-- the first order of each customer, by channel
select channel, count(*), round(avg(total), 2) from (
  select *, row_number() over (partition by customer_id order by ordered_at) as n from orders
) o where n = 1 group by channel order by channel;

-- the latest order of early customers
select o.customer_id, o.id, o.total from orders o
where o.ordered_at = (select max(ordered_at) from orders i where i.customer_id = o.customer_id) and o.customer_id < 2000
order by o.customer_id;

-- a count of orders beside each customer
select c.id, c.name, (select count(*) from orders o where o.customer_id = c.id) as orders
from customers c order by orders desc, c.id limit 100;

-- the three last orders of business customers
select c.name, o.id, o.total from customers c
cross join lateral (select id, total, ordered_at from orders where customer_id = c.id order by ordered_at desc limit 3) o
where c.segment = 'business' and c.country = 'DE' order by c.id, o.ordered_at desc;

-- orders whose lines do not add up
select o.id, o.total, t.amount from orders o
join (select order_id, sum(quantity * unit_price) as amount from order_lines group by order_id) t on t.order_id = o.id
where t.amount <> o.total order by o.id;

-- sizes of baskets
select lines, count(*) from (select order_id, count(*) as lines from order_lines group by order_id) t group by lines order by lines;

-- revenue during campaigns
select m.name, count(*), sum(o.total) from campaigns m
join orders o on o.ordered_at::date between m.starts_on and m.ends_on group by m.name order by m.name;

-- shipments during campaigns
select m.id, count(o.id) from campaigns m
left join orders o on o.shipped_on >= m.starts_on and o.shipped_on <= m.ends_on group by m.id order by m.id;

-- running revenue by day
select day, revenue, sum(revenue) over (order by day), round(avg(revenue) over (order by day rows 6 preceding), 2)
from (select ordered_at::date as day, sum(total) as revenue from orders group by 1) d order by day;

-- growth from month to month
with monthly as (select to_char(ordered_at, 'YYYY-MM') as month, sum(total) as revenue from orders group by 1)
select month, revenue, round(100 * (revenue / lag(revenue) over (order by month) - 1), 1) from monthly order by month;

-- active customers by month
select date_trunc('month', ordered_at), count(distinct customer_id) from orders group by 1 order by 1;

-- retention of cohorts
with firsts as (select customer_id, date_trunc('quarter', min(ordered_at)) as cohort from orders group by customer_id)
select f.cohort, date_trunc('quarter', o.ordered_at) as quarter, count(distinct o.customer_id)
from firsts f join orders o using (customer_id) group by 1, 2 order by 1, 2;

-- days between orders
select round(avg(day - before), 1), max(day - before) from (
  select ordered_at::date as day, lag(ordered_at::date) over (partition by customer_id order by ordered_at) as before from orders
) t where before is not null;

-- the three best products of each category
select * from (
  select p.category_id, p.name, sum(l.quantity) as units,
    rank() over (partition by p.category_id order by sum(l.quantity) desc) as place
  from products p join order_lines l on l.product_id = p.id group by p.id
) t where place <= 3 order by category_id, place, name;

-- bought together with one product
select b.product_id, count(*) from order_lines a join order_lines b on b.order_id = a.order_id and b.product_id <> a.product_id
where a.product_id = 42 group by b.product_id order by count(*) desc, b.product_id limit 10;

-- pairs of products in a month
select a.product_id, b.product_id, count(*) from orders o
join order_lines a on a.order_id = o.id
join order_lines b on b.order_id = o.id and a.product_id < b.product_id
where o.ordered_at >= '2024-03-01' and o.ordered_at < '2024-04-01'
group by 1, 2 order by 3 desc, 1, 2 limit 20;

-- median and high order values
select channel, percentile_cont(0.5) within group (order by total), percentile_disc(0.95) within group (order by total)
from orders group by channel order by channel;

-- a histogram of order values
select width_bucket(total, 0, 5000, 20) as bucket, count(*), min(total), max(total) from orders group by 1 order by 1;

-- subtotals by country and segment
select c.country, c.segment, count(*), sum(o.total) from orders o join customers c on c.id = o.customer_id
group by rollup (c.country, c.segment) order by 1, 2;

-- channels side by side
select extract(year from ordered_at) as year,
  sum(total) filter (where channel = 'web') as web,
  sum(total) filter (where channel = 'app') as app,
  sum(case when channel = 'store' then total else 0 end) as store,
  count(coupon) as with_coupon
from orders group by 1 order by 1;

-- days until shipping
select c.country, round(avg(o.shipped_on - o.ordered_at::date), 2), count(*) filter (where o.shipped_on - o.ordered_at::date > 5)
from orders o join customers c on c.id = o.customer_id where o.shipped_on is not null group by c.country order by c.country;

-- recency, frequency and money
with facts as (
  select customer_id, max(ordered_at) as last, count(*) as orders, sum(total) as spent from orders group by customer_id
), scores as (
  select ntile(4) over (order by last, customer_id) as r, ntile(4) over (order by orders, customer_id) as f,
    ntile(4) over (order by spent, customer_id) as m from facts
)
select r, f, m, count(*) from scores group by r, f, m order by r, f, m;

-- customers lost since last year
select customer_id from orders where ordered_at >= '2023-01-01' and ordered_at < '2024-01-01'
except select customer_id from orders where ordered_at >= '2024-01-01' order by 1;

-- customers of both app and store
select count(*) from (
  select customer_id from orders where channel = 'app' intersect select customer_id from orders where channel = 'store'
) t;

-- products dearer than their category's average
select p.id, p.name, p.price from products p
where p.price > 1.8 * (select avg(price) from products q where q.category_id = p.category_id) order by p.id;

-- orders far above their customer's average
select count(*), sum(total) from (
  select total, avg(total) over (partition by customer_id) as usual from orders
) t where total > 2 * usual;

-- the share of each brand
select p.brand, sum(l.quantity * l.unit_price) as revenue,
  round(100 * sum(l.quantity * l.unit_price) / sum(sum(l.quantity * l.unit_price)) over (), 2) as share
from order_lines l join products p on p.id = l.product_id group by p.brand order by revenue desc, p.brand;

-- units in a tree of categories
with recursive tree as (
  select id, name as path from categories where id = 2
  union all select g.id, t.path || ' > ' || g.name from categories g join tree t on g.parent_id = t.id
)
select t.path, sum(l.quantity) from tree t
join products p on p.category_id = t.id join order_lines l on l.product_id = p.id group by t.path order by t.path;

-- who brought the most revenue by referrals
select r.id, r.name, count(distinct c.id) as referred, sum(o.total) as revenue
from customers r join customers c on c.referred_by = r.id join orders o on o.customer_id = c.id
group by r.id, r.name order by revenue desc, r.id limit 10;

-- one customer's history
select o.id, o.ordered_at, string_agg(p.name || ' x' || l.quantity, ', ' order by l.line_number)
from customers c join orders o on o.customer_id = c.id
join order_lines l on l.order_id = o.id join products p on p.id = l.product_id
where c.email = 'customer77@example.com' group by o.id order by o.id;

-- a search for products, with their sales
select p.name, coalesce(sum(l.quantity), 0) as units from products p left join order_lines l on l.product_id = p.id
where p.name ilike '%steel lamp%' and not p.discontinued group by p.id order by units desc, p.id;

-- the best-rated products
select p.name, count(*) as reviews, round(avg(r.stars), 2) as stars from reviews r join products p on p.id = r.product_id
group by p.id having count(*) >= 10 order by stars desc, p.id limit 25;

-- reviews by people who bought the product
select r.stars, count(*) from reviews r where exists (
  select 1 from orders o join order_lines l on l.order_id = o.id where o.customer_id = r.customer_id and l.product_id = r.product_id
) group by r.stars order by r.stars;

-- buyers of a brand
select c.country, count(*) from customers c where c.id in (
  select o.customer_id from orders o join order_lines l on l.order_id = o.id join products p on p.id = l.product_id
  where p.brand = 'brand 7'
) group by c.country order by c.country;

-- every day of a quarter, with or without returns
select d::date, count(o.id), coalesce(sum(o.total), 0)
from generate_series(timestamp '2024-01-01', timestamp '2024-03-31', interval '1 day') d
left join orders o on o.ordered_at::date = d::date and o.status = 'returned' group by d order by d;

-- this year beside the last, by customer
select coalesce(a.customer_id, b.customer_id) as customer, a.spent, b.spent
from (select customer_id, sum(total) as spent from orders where extract(year from ordered_at) = 2023 group by 1) a
full join (select customer_id, sum(total) as spent from orders where extract(year from ordered_at) = 2024 group by 1) b
  on a.customer_id = b.customer_id
order by coalesce(b.spent, 0) - coalesce(a.spent, 0) desc, 1 limit 20;

-- the busiest hours of the week
select extract(isodow from ordered_at) as day, extract(hour from ordered_at) as hour, count(*)
from orders group by 1, 2 order by 3 desc, 1, 2 limit 15;

-- orders placed twice in a day
select customer_id, ordered_at::date, count(*) from orders group by 1, 2 having count(*) > 1 order by 3 desc, 1, 2 limit 50;

-- another order within a week of a return
select count(distinct a.id) from orders a
join orders b on b.customer_id = a.customer_id and b.ordered_at > a.ordered_at and b.ordered_at <= a.ordered_at + interval '7 days'
where a.status = 'returned';

-- the coupons in use
select distinct coupon, channel from orders where coupon is not null order by coupon, channel;

-- figures for a dashboard
select (select count(*) from customers) as customers, (select min(ordered_at) from orders) as since,
  (select max(ordered_at) from orders) as latest, (select count(distinct product_id) from order_lines) as products_sold,
  (select sum(total) from orders where ordered_at >= (select max(ordered_at) from orders) - interval '30 days') as last_month;

-- open orders with discontinued products
select o.id, o.ordered_at, c.email from orders o join customers c on c.id = o.customer_id
where o.status = 'pending'
  and exists (select 1 from order_lines l join products p on p.id = l.product_id where l.order_id = o.id and p.discontinued)
order by o.ordered_at limit 100;

-- large orders in two markets
select c.country, count(*), sum(o.total) from orders o join customers c on c.id = o.customer_id
where (c.country = 'FR' and o.total > 2500) or (c.country = 'JP' and o.channel = 'app' and o.total > 1500)
group by c.country order by c.country;

-- rates of return by category and segment
select g.name, c.segment, round(100.0 * count(*) filter (where o.status = 'returned') / count(*), 2)
from order_lines l
join orders o on o.id = l.order_id
join customers c on c.id = o.customer_id
join products p on p.id = l.product_id
join categories g on g.id = p.category_id
group by g.name, c.segment order by g.name, c.segment;

-- one stream of a customer's activity
select * from (
  select customer_id, ordered_at as at, 'order' as kind, id from orders
  union all select customer_id, written_at, 'review', id from reviews
) e where customer_id in (5, 50, 500) order by at desc, kind, id limit 30;

-- the details of a range of orders
select o.id, o.status, count(*), sum(l.quantity), max(l.discount) from orders o join order_lines l on l.order_id = o.id
where o.id between 1000 and 3000 group by o.id order by o.id;

-- how many customers make most of the revenue
with spent as (select customer_id, sum(total) as amount from orders where status not in ('cancelled', 'returned') group by 1),
ranked as (select sum(amount) over (order by amount desc, customer_id) as so_far from spent)
select count(*) from ranked where so_far <= 0.8 * (select sum(amount) from spent);
