-- A label's neighbour may be written with escapes.
create type e as enum('a');
alter type e add value 'b' before U&'!0061' uescape '!';
select enum_range(null::e);
