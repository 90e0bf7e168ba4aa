import { memo, type ReactNode } from "react";
import ReactMarkdown, { type Components, type ExtraProps } from "react-markdown";
import remarkGfm from "remark-gfm";
import { markClass, splitAt } from "./highlight";

type Content = NonNullable<ExtraProps["node"]>["children"][number];

const look = [
  "flex min-w-0 flex-col gap-2 wrap-anywhere [&_p]:whitespace-pre-wrap [&_strong]:font-medium",
  "[&_ol]:list-decimal [&_ol]:pl-5 [&_ul]:list-disc [&_ul]:pl-5 [&_blockquote]:border-l-2 [&_blockquote]:pl-3",
  "[&_code]:font-mono [&_code]:text-xs [&_pre]:rounded [&_pre]:bg-sunken [&_pre]:p-2 [&_pre]:whitespace-pre-wrap",
  "[&_:is(td,th)]:border [&_:is(td,th)]:px-2 [&_:is(td,th)]:py-1 [&_th]:text-left [&_th]:font-medium",
].join(" ");

/** Only a web or email address is a link, and it shows where it leads. */
function Link({ to, children }: { to: unknown; children: ReactNode }) {
  if (typeof to !== "string" || !/^(https?:\/\/|mailto:)/i.test(to)) return children;
  return (
    <a href={to} title={to} target="_blank" rel="noreferrer" className="text-accent-ink underline">
      {children}
    </a>
  );
}

/** A reply's headings are no part of the page's outline. */
const Heading = ({ children }: { children?: ReactNode }) => <p className="font-medium">{children}</p>;

const components: Components = {
  ...Object.fromEntries(["h1", "h2", "h3", "h4", "h5", "h6"].map((name) => [name, Heading])),
  a: ({ href, children }) => <Link to={href}>{children}</Link>,
  // Loading an image would send its address, and whatever a prompt put in it, to another server.
  img: ({ src, alt }) => <Link to={src}>[{alt?.trim() ? alt : "image"}]</Link>,
  input: ({ checked }) => (checked ? "☑" : "☐"),
  mark: ({ children }) => <mark className={markClass}>{children}</mark>,
};

function marked(nodes: Content[], phrase: string): Content[] {
  return nodes.flatMap((node): Content[] => {
    if (node.type === "element") return [{ ...node, children: marked(node.children, phrase) }];
    // HTML becomes text here.
    return splitAt(node.value, phrase).map((value, at) =>
      at % 2 === 0 ? { type: "text", value } : { type: "element", tagName: "mark", properties: {}, children: [{ type: "text", value }] },
    );
  });
}

/** A model's reply, which is untrusted: its HTML stays text, and nothing is loaded. */
export const Markdown = memo(function Markdown({ text, phrase }: { text: string; phrase: string }) {
  const mark = () => (root: { children: Content[] }) => {
    root.children = marked(root.children, phrase);
  };
  return (
    <div dir="auto" className={look}>
      <ReactMarkdown remarkPlugins={[remarkGfm]} rehypePlugins={[mark]} components={components}>
        {text}
      </ReactMarkdown>
    </div>
  );
});
