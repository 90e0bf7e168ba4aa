/** Leaves out `untrusted: false`, because an API older than 0.8.0 refuses the field. */
export function withoutDefaultTrust<Fields extends { untrusted?: boolean | null }>(fields: Fields): Fields {
  return { ...fields, untrusted: fields.untrusted === false ? undefined : fields.untrusted };
}
