import { PageLink } from "@/routing/links";

export function PolicyLink({ name }: { name: string }) {
  return (
    <PageLink to="/tools" search={{ tab: "policies", policy: name }} className="rounded text-accent-ink underline">
      {name}
    </PageLink>
  );
}
