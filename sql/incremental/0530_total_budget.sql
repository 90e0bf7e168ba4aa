-- A budget over all services.

set local role devart_owner;

alter type devart.budget_scope add value 'total';
