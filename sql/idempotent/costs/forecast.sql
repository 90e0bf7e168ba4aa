-- Forecasts each service's spending at the end of its current window, assuming that each coming
-- hour is like the same hour of the last week. The views are in devart so that Grafana can read
-- them.

-- The current window of each service. An ended window counts as reset even if no charge has opened
-- the next one yet. since is the start of the available history, at most seven days ago, or null.
create or replace view devart.service_windows with (security_invoker = true) as
select
    s.id as service_id, s.name as service, s.status,
    (s.budget_usd - coalesce((
        select r.raised_usd from devart.service_registry r
        where r.id = s.id and r.window_end <= now()), 0))::devart.budget_usd as budget_usd,
    s.held_usd,
    case when s.window_end <= now() then 0 else s.spent_usd end as spent_usd,
    case
        when s.window_end is null or s.window_end > now() then s.window_end
        -- The colon has the same purpose as in devart_private.zone, which readers may not call.
        else (date_trunc(s.period::text, now() at time zone (':' || s.time_zone))
              + ('1 ' || s.period)::interval) at time zone (':' || s.time_zone)
    end as window_end,
    case when f.hour is not null
        then greatest(f.hour, date_trunc('hour', now(), 'UTC') - interval '7 days') end as since,
    s.deferred_until
from devart.service_status s
left join lateral (
    select min(h.hour) as hour from devart.usage_hours h where h.service_id = s.id
) f on true;

-- The expected spending per hour, for up to 31 days. Each hour of the last seven days repeats
-- weekly. With less history, the hourly average is used instead. Less than a day gives no rows.
create or replace view devart.expected_hours with (security_invoker = true) as
with ends as (
    select w.service_id, w.since,
           least(w.window_end, now() + interval '31 days') as until,
           w.since <= date_trunc('hour', now(), 'UTC') - interval '7 days' as has_week
    from devart.service_windows w
    where w.since <= now() - interval '1 day'
), spent as (
    select e.service_id, e.until, e.has_week, h.hour, sum(h.spent_usd) as spent_usd,
           sum(sum(h.spent_usd)) over (partition by e.service_id)
               / (extract(epoch from now() - e.since) / 3600) as average_usd
    from ends e
    join devart.usage_hours h on h.service_id = e.service_id
    where h.hour >= date_trunc('hour', now(), 'UTC') - interval '7 days'
      and h.hour < date_trunc('hour', now(), 'UTC') + interval '1 hour'
    group by e.service_id, e.since, e.until, e.has_week, h.hour
), hours as (
    select s.service_id, s.until, s.hour + n * interval '7 days' as hour, s.spent_usd
    from spent s cross join generate_series(1, 5) n
    where s.has_week and s.hour < date_trunc('hour', now(), 'UTC')
    union all
    select a.service_id, a.until, h, a.average_usd
    from (select distinct s.service_id, s.until, s.average_usd from spent s where not s.has_week) a
    cross join generate_series(date_trunc('hour', now(), 'UTC'), a.until, interval '1 hour') h
)
select h.service_id, h.hour, h.spent_usd * greatest(extract(epoch from
    least(h.hour + interval '1 hour', h.until) - greatest(h.hour, now())) / 3600, 0) as expected_usd
from hours h
where h.hour < h.until;

-- The forecast for each service:
-- - expected_usd: the total at the end of the window, or null if the budget never resets or there
--   is less than a day of history.
-- - give_or_take_usd: its standard deviation, from the daily totals. Null with under two days.
-- - days_known: the days of history used, at most seven.
-- - exhausted_at: when the budget runs out, if that is within the window and within 31 days.
create or replace view devart.spending_forecast with (security_invoker = true) as
with expected as (
    select e.service_id, e.hour, e.expected_usd,
           sum(e.expected_usd) over (partition by e.service_id order by e.hour) as up_to_usd
    from devart.expected_hours e
), days as (
    select w.service_id, (
        select coalesce(sum(h.spent_usd), 0) from devart.usage_hours h
        where h.service_id = w.service_id
          and h.hour >= date_trunc('hour', now(), 'UTC') - d * interval '1 day'
          and h.hour < date_trunc('hour', now(), 'UTC') - (d - 1) * interval '1 day') as spent_usd
    from devart.service_windows w cross join generate_series(1, 7) d
    where w.since <= date_trunc('hour', now(), 'UTC') - d * interval '1 day'
), spread as (
    select d.service_id, stddev_samp(d.spent_usd) as usd from days d group by d.service_id
)
select
    w.service_id, w.service, w.status, w.budget_usd, w.spent_usd, w.held_usd, w.window_end,
    case when w.window_end is not null and w.since <= now() - interval '1 day'
        then round(w.spent_usd + coalesce(sum(e.expected_usd), 0), 6) end as expected_usd,
    case when w.window_end is not null
        then round(s.usd * sqrt(extract(epoch from w.window_end - now()) / 86400), 6)
    end as give_or_take_usd,
    trunc(coalesce(extract(epoch from now() - w.since) / 86400, 0), 1) as days_known,
    min(greatest(e.hour, now())) filter (
        where w.spent_usd < w.budget_usd and w.spent_usd + e.up_to_usd >= w.budget_usd
    ) as exhausted_at
from devart.service_windows w
left join expected e on e.service_id = w.service_id
left join spread s on s.service_id = w.service_id
group by w.service_id, w.service, w.status, w.budget_usd, w.spent_usd, w.held_usd, w.window_end,
    w.since, s.usd;
