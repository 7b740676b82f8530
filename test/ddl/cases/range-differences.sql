select daterange_subdiff('2020-01-02', '2020-01-01'), daterange_subdiff('infinity', '2020-01-01');
select tsrange_subdiff('2020-01-02', '2020-01-01'), tstzrange_subdiff('2020-01-01 00:00:00.5Z', '2020-01-01Z');
select '(1, 2)'::tid;
