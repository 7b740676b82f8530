create function count_edit() returns trigger language plpgsql as $$
begin
  new.edits := old.edits + 1;
  return new;
end $$;
create trigger count_edit before update on notes for each row execute function count_edit();
