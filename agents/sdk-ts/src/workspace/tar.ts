// The part of the ustar format that archives use: regular files with short ASCII names.
const BLOCK = 512;
export const MAX_MEMBER_BYTES = 8 ** 11 - 1;

export interface Member {
  name: string;
  size: number;
  content: Iterable<Buffer> | AsyncIterable<Buffer>;
}

const padding = (size: number): number => (BLOCK - (size % BLOCK)) % BLOCK;
const octal = (value: number, digits: number): string => `${value.toString(8).padStart(digits, "0")}\0`;

export async function* writeTar(members: Iterable<Member>): AsyncGenerator<Buffer> {
  for (const { name, size, content } of members) {
    yield headerOf(name, size);
    yield* content;
    yield Buffer.alloc(padding(size));
  }
  yield Buffer.alloc(2 * BLOCK);
}

function headerOf(name: string, size: number): Buffer {
  const [mode, owner, time, blankChecksum] = [octal(0o644, 7), octal(0, 7), octal(0, 11), " ".repeat(8)];
  const header = Buffer.alloc(BLOCK);
  header.write(name);
  header.write(`${mode}${owner}${owner}${octal(size, 11)}${time}${blankChecksum}0`, 100);
  header.write("ustar\x0000", 257);
  header.write(octal(header.reduce((sum, byte) => sum + byte), 6), 148);
  return header;
}

/** The caller must read each member's content before it asks for the next member. */
export async function* readTar(source: AsyncIterable<Buffer>): AsyncGenerator<Member> {
  const chunks = source[Symbol.asyncIterator]();
  let rest: Buffer = Buffer.alloc(0);
  async function* take(count: number): AsyncGenerator<Buffer> {
    while (count > rest.length) {
      count -= rest.length;
      yield rest;
      const next = await chunks.next();
      if (next.done) throw new Error("an archive of the workspace is incomplete");
      rest = next.value;
    }
    yield rest.subarray(0, count);
    rest = rest.subarray(count);
  }
  for (let header = await whole(take(BLOCK)); header[0]; header = await whole(take(BLOCK))) {
    const size = parseInt(header.toString("latin1", 124, 136), 8);
    yield { name: header.toString("latin1", 0, header.indexOf(0)), size, content: take(size) };
    await whole(take(padding(size)));
  }
  // gzip verifies its checksum at the end.
  while (!(await chunks.next()).done);
}

export async function whole(content: Member["content"]): Promise<Buffer> {
  const chunks = [];
  for await (const chunk of content) chunks.push(chunk);
  return Buffer.concat(chunks);
}
