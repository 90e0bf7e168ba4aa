/** Leaves out `untrusted: false`, so that it does not change the content by which a repeated request finds its task. */
export function withoutDefaultTrust<Fields extends { untrusted?: boolean | null }>(fields: Fields): Fields {
  return { ...fields, untrusted: fields.untrusted === false ? undefined : fields.untrusted };
}
