-- The login of an autoscaler such as KEDA, which may only call devart.backlog.

do $$
begin
    -- Has no password until an operator sets one.
    create role devart_scaler login noinherit;
exception when duplicate_object or unique_violation then
    -- Roles belong to the cluster: another database has created it already.
    null;
end
$$;
