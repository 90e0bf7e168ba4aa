import { encode } from "./json.js";

const MAX_ITEMS = 100;
const MAX_RESULT_CHARACTERS = 64_000;
// UTF-8 needs up to three bytes for each, and a request may have 1 MiB.
const MAX_BATCH_CHARACTERS = 300_000;
// The previous request may be waiting for a lock, which must not hold up other tasks.
const MAX_WAIT_MS = 50;

interface Batch<Item> {
  items: Item[];
  characters: number;
  outcomes: Promise<boolean[]>;
}

/**
 * Sends the items that are ready at the same time in one request. Those that arrive during a
 * request form the next one, so an item never waits for company.
 */
export class Batches<Item extends { result: unknown }> {
  #open: Batch<Item> | undefined;
  #previous: Promise<unknown> = Promise.resolve();

  /** @param send sends a batch, and returns for each item whether the API accepted it. */
  constructor(private readonly send: (items: Item[]) => Promise<boolean[]>) {}

  /** Returns whether the API accepted the item. Its result must not change until then. */
  async submit(item: Item, characters = encode(item.result).length): Promise<boolean> {
    if (characters > MAX_RESULT_CHARACTERS) return (await this.send([item]))[0] === true;
    const batch = this.#batchFor(characters);
    batch.characters += characters;
    const position = batch.items.push(item) - 1;
    return (await batch.outcomes)[position] === true;
  }

  #batchFor(characters: number): Batch<Item> {
    const open = this.#open;
    if (open && open.items.length < MAX_ITEMS && open.characters + characters <= MAX_BATCH_CHARACTERS) return open;
    const items: Item[] = [];
    const outcomes = waitBriefly(this.#previous).then(() => {
      if (this.#open?.items === items) this.#open = undefined;
      return this.send(items);
    });
    this.#previous = outcomes.catch(() => undefined);
    return (this.#open = { items, characters: 0, outcomes });
  }
}

function waitBriefly(request: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, MAX_WAIT_MS);
    void request.then(() => {
      clearTimeout(timer);
      resolve();
    });
  });
}
