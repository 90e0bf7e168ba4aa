import { FileUp, FolderUp } from "lucide-react";
import { type DragEvent, useRef, useState } from "react";
import { texts } from "@/texts/knowledge";
import { Button, cx, Dialog, Field, FormDialog, Input, Mark, useForm } from "@/ui";
import { type Chosen, choose } from "./files";
import { readIgnored } from "./ignored";
import { type ImportedFile, useImport } from "./use-import";

const nothing: Chosen = { files: [], leftOut: [], folder: null };

/** Files of this computer become documents. */
export function ImportDialog({ onClose }: { onClose: () => void }) {
  const imports = useImport();
  const form = useForm({
    initial: { collection: "uploads", chosen: nothing },
    check: ({ collection, chosen }) => ({
      collection: collection.trim() === "" ? texts.collectionMissing : undefined,
      chosen: chosen.files.length === 0 ? texts.filesMissing : undefined,
    }),
    submit: ({ collection, chosen }) => {
      imports.start(chosen.files, collection.trim());
      return Promise.resolve();
    },
    touches: [],
  });
  if (imports.files.length > 0) {
    return (
      <Progress imports={imports} collection={form.values.collection.trim()} onClose={onClose} />
    );
  }
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.importFiles}
      description={texts.importBody}
      action={texts.importAction(form.values.chosen.files.length)}
    >
      <FilePicker
        chosen={form.values.chosen}
        problem={form.field("chosen").error}
        onChoose={(chosen) =>
          form.set({ chosen, ...(chosen.folder && { collection: chosen.folder }) })
        }
      />
      <Field form={form} name="collection" label={texts.collection} hint={texts.collectionHint}>
        {(bind) => <Input {...bind} maxLength={200} />}
      </Field>
    </FormDialog>
  );
}

interface FilePickerProps {
  chosen: Chosen;
  problem: string | null;
  onChoose: (chosen: Chosen) => void;
}

const MOST_NAMED = 5;

function FilePicker({ chosen, problem, onChoose }: FilePickerProps) {
  const files = useRef<HTMLInputElement>(null);
  const folder = useRef<HTMLInputElement>(null);
  const [isOver, setOver] = useState(false);
  const take = (list: FileList | null) => {
    if (!list) return;
    const given = [...list];
    // If the rules cannot be read, any file may be an ignored one.
    void readIgnored(given)
      .catch(() => () => true)
      .then((isIgnored) => onChoose(choose(given, isIgnored)));
  };
  const drop = (event: DragEvent) => {
    event.preventDefault();
    setOver(false);
    take(event.dataTransfer.files);
  };
  const hidden = { type: "file", multiple: true, hidden: true } as const;
  const more = chosen.files.length - MOST_NAMED;
  return (
    // Dropping is a second way; the buttons are for everybody.
    <div
      onDragOver={(event) => {
        event.preventDefault();
        setOver(true);
      }}
      onDragLeave={() => setOver(false)}
      onDrop={drop}
      className={cx(
        "flex flex-col items-center gap-3 rounded border border-dashed px-4 py-5 text-sm transition-colors",
        isOver ? "border-accent bg-accent-soft" : "border-line-strong",
      )}
    >
      <input
        {...hidden}
        ref={files}
        accept=".md,.mdx,.markdown,.rst,.txt,.text,.csv,.tsv"
        onChange={({ target }) => take(target.files)}
      />
      <input
        {...hidden}
        ref={(input) => {
          folder.current = input;
          // React knows no such attribute.
          input?.setAttribute("webkitdirectory", "");
        }}
        onChange={({ target }) => take(target.files)}
      />
      <div className="flex flex-wrap justify-center gap-2">
        <Button icon={FileUp} onClick={() => files.current?.click()}>
          {texts.chooseFiles}
        </Button>
        <Button icon={FolderUp} onClick={() => folder.current?.click()}>
          {texts.chooseFolder}
        </Button>
      </div>
      {chosen.files.length === 0 ? (
        <p className="text-muted">{texts.noFiles}</p>
      ) : (
        <ul className="max-w-full text-center text-muted">
          {chosen.files.slice(0, MOST_NAMED).map(({ path }) => (
            <li key={path} className="truncate">
              {path}
            </li>
          ))}
          {more > 0 && <li>{texts.moreFiles(more)}</li>}
        </ul>
      )}
      {chosen.leftOut.length > 0 && (
        <p className="wrap-anywhere text-person">{texts.leftOut(chosen.leftOut)}</p>
      )}
      {chosen.ignored && <p className="text-person">{texts.ignored(chosen.ignored)}</p>}
      {problem && (
        <p role="alert" className="text-xs text-failed">
          {problem}
        </p>
      )}
    </div>
  );
}

interface ProgressProps {
  imports: ReturnType<typeof useImport>;
  collection: string;
  onClose: () => void;
}

function Progress({ imports, collection, onClose }: ProgressProps) {
  const { files, isBusy, goOn, stop } = imports;
  const done = files.filter(({ state }) => state === "done").length;
  const close = () => {
    stop();
    onClose();
  };
  return (
    <Dialog
      open
      // Half an import is for people to end, by its button.
      closedBy={isBusy ? "none" : "any"}
      onOpenChange={close}
      title={texts.importFiles}
      description={<span role="status">{texts.imported(done, files.length)}</span>}
      footer={
        <>
          {isBusy && <Button onClick={stop}>{texts.stop}</Button>}
          {!isBusy && done < files.length && (
            <Button onClick={() => goOn(collection)}>{texts.again}</Button>
          )}
          <Button kind="primary" isBusy={isBusy} onClick={close}>
            {texts.done}
          </Button>
        </>
      }
    >
      <ul className="flex flex-col gap-1 text-sm">
        {shown(files).map(({ path, state, problem }) => (
          <li key={path} className="flex items-baseline gap-3">
            <span className="min-w-0 grow truncate">
              <Mark state={state} label={path} />
            </span>
            {problem && <span className="max-w-1/2 text-failed">{problem}</span>}
          </li>
        ))}
      </ul>
    </Dialog>
  );
}

const MOST_LISTED = 200;

/** Of thousands, those that people want to know of. */
function shown(files: ImportedFile[]): ImportedFile[] {
  if (files.length <= MOST_LISTED) return files;
  const interesting = files.filter(({ state }) => state === "failed" || state === "working");
  return interesting.slice(0, MOST_LISTED);
}
