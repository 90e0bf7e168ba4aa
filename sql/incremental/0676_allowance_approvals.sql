-- A member can ask for more money. In its own file, since a label is usable only after its
-- transaction.

set local role devart_owner;

alter type devart.approval_subject add value 'allowance';
