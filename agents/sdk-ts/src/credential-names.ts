// The names of fields and headers whose values must not be stored.
const NAME = String.raw`[\w-]*(authorization|cookies?|password|secret|token|(api|access|private|secret)[-_]?key)`;
const WHOLE = new RegExp(`^${NAME}$`, "i");
// An object's key, or the first of a pair.
const IN_JSON = new RegExp(String.raw`"${NAME}":|\["${NAME}",`, "i");

export function isCredentialName(name: string): boolean {
  return WHOLE.test(name);
}

export function hasCredential(json: string): boolean {
  return IN_JSON.test(json);
}
