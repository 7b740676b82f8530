drop trigger count_edit on notes;
drop function count_edit();
