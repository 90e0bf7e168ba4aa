-- The TypeScript SDK stored some tool results as {"devart:record":{"result":TEXT,"extra":{...}}}.
-- Their two parts move into the columns of the same names.

set local role devart_owner;

do $$
declare
    v_call record;
    v_extra_at int;
    v_result json;
begin
    for v_call in
        select c.id, c.result from devart.tool_calls c
        where c.server is null and c.extra is null and left(c.result, 18) = '{"devart:record":{'
    loop
        -- extra is the last member. It is cut out as text, since it can have escapes that the JSON
        -- operators refuse.
        v_extra_at := strpos(v_call.result, ',"extra":{');
        continue when v_extra_at = 0;
        begin
            v_result := (left(v_call.result, v_extra_at - 1) || '}}')::json
                #> '{devart:record,result}';
            if json_typeof(v_result) = 'string' then
                update devart.tool_calls c
                set result = (v_result #>> '{}')::json::text,
                    extra = nullif(
                        left(substr(v_call.result, v_extra_at + 9), -2)::json::text, '{}')
                where c.id = v_call.id;
            end if;
        exception when data_exception then
            -- A tool's own result that only begins like an envelope stays as it is.
            null;
        end;
    end loop;
end
$$;
