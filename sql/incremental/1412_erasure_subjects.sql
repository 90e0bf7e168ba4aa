-- A salted digest of an erasure's customer or tag, by which recovery recognizes its repetition. For
-- such an erasure, undone_erasures.subject_id has this digest.

set local role devart_owner;

alter table devart_private.erasures add column tag_digest uuid;
