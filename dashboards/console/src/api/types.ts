import type { components, paths } from "./schema";

/** Any type of the OpenAPI document: `Schemas["Task"]`. */
export type Schemas = components["schemas"];

export type Method = "get" | "post" | "put" | "patch" | "delete";

/** The paths that take a method. */
export type PathOf<M extends Method> = {
  [P in keyof paths]: paths[P] extends Record<M, object> ? P : never;
}[keyof paths];

type Operation<P extends keyof paths, M extends Method> = paths[P] extends Record<M, infer O>
  ? O
  : never;

type Parameters<O> = O extends { parameters: infer P } ? Omit<P, "header" | "cookie"> : unknown;

type Body<O> = O extends { requestBody?: never }
  ? unknown
  : O extends { requestBody: { content: { "application/json": infer B } } }
    ? { body: B }
    : O extends { requestBody?: { content: { "application/json": infer B } } }
      ? { body?: B }
      : unknown;

/** What a call is given: `path`, `query` and `body`, as the document has them. */
export type Request<P extends keyof paths, M extends Method> = Parameters<Operation<P, M>> &
  Body<Operation<P, M>> & {
    /** Idempotency-Key: the same for the same wish. One is made when it is left out. */
    key?: string;
    /** The project to act in, if not the current one. */
    project?: string;
    signal?: AbortSignal;
  };

type Json<A> = A extends { content: { "application/json": infer B } } ? B : undefined;

/** What a call answers. */
export type Answer<P extends keyof paths, M extends Method> =
  Operation<P, M> extends { responses: infer R }
    ? R extends { 200: infer A }
      ? Json<A>
      : R extends { 201: infer A }
        ? Json<A>
        : R extends { 202: infer A }
          ? Json<A>
          : undefined
    : never;

/** The last argument may be left out when it would be empty. */
export type Optional<T> = object extends T ? [given?: T] : [given: T];
