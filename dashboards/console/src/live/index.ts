export type { Change } from "./change";
export { type Connection, type ConnectionState, useConnection } from "./connection";
export { useFresh } from "./fresh";
export { useLive } from "./live";
export { fixedList, type List, type ListPath, patchRows, rowOf, type RowOf, useList, wholeList } from "./list";
export { UNPUBLISHED_MS } from "./tables";
