select devart.reserve_charge('00000000-0000-7000-8000-0000000000aa', 0.02) ->> 'hold_id' as hold \gset
select devart.settle_charge(:hold, 0.01);
