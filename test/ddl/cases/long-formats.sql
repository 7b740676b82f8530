select format('%' || repeat('0', 300000) || 's', 'a');
select md5(initcap(repeat('ab o''neil  x-y ', 10000) collate "en-x-icu"));
