create domain flag as boolean;
select 'x' || true::flag, quote_literal(true::flag), concat(true::flag);
select 'x' || '1.2.3.4'::inet, '1.2.3.4/8'::inet || 'x', quote_nullable('::1'::inet), concat('::1'::inet);
select 'x' || '<?xml version="1.0"?><a/>'::xml;
