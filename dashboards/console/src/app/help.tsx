import { config } from "@/lib/config";
import { texts } from "@/texts/help";
import { KeyValues } from "@/ui/card";
import { Dialog } from "@/ui/dialog";

const linkClass = "rounded text-accent-ink underline";

/** The main terms, and the guides: as links if the installation hosts them, else as paths in the repository. */
export function Help({ open, onOpenChange }: { open: boolean; onOpenChange: (open: boolean) => void }) {
  const { api_url, docs_url } = config();
  return (
    <Dialog wide open={open} onOpenChange={onOpenChange} title={texts.title}>
      <div className="flex flex-col gap-3 pb-4 text-sm">
        <h3 className="font-medium">{texts.documentation}</h3>
        <ul className="flex flex-col gap-1">
          {texts.guides.map(([title, path]) => (
            <li key={path}>
              {docs_url ? (
                <a href={`${docs_url}/${path}/`} target="_blank" rel="noreferrer" className={linkClass}>
                  {title}
                </a>
              ) : (
                <>
                  {title}: <code className="font-mono text-xs">docs/{path}.md</code>
                </>
              )}
            </li>
          ))}
          <li>
            <a href={`${api_url}/api/docs/`} target="_blank" rel="noreferrer" className={linkClass}>
              {texts.api}
            </a>
          </li>
        </ul>
        {!docs_url && <p className="text-muted">{texts.notHosted}</p>}
        <h3 className="mt-2 font-medium">{texts.termsTitle}</h3>
        <KeyValues items={texts.terms} />
      </div>
    </Dialog>
  );
}
