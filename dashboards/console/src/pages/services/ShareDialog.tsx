import { api, useProjects } from "@/api";
import { texts } from "@/texts/services";
import { FormDialog, Switch, useForm } from "@/ui";
import type { ServiceStatus } from "./types";

/** Chooses the projects that can use a service. */
export function ShareDialog({ service, onClose }: { service: ServiceStatus; onClose: () => void }) {
  const names = useProjects().map(({ name }) => name);
  const form = useForm({
    initial: { isAll: service.shared && !service.shared_with, projects: service.shared_with ?? ["default"] },
    submit: ({ isAll, projects }, key) => {
      const some = projects.join() === "default" ? { shared: false } : { projects };
      return api.put("/api/services/{id}/sharing", { path: { id: service.id }, body: isAll ? {} : some, key });
    },
    touches: ["services", "models", "tools"],
    done: texts.saved,
    onDone: onClose,
  });
  const { isAll, projects } = form.values;
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.shareTitle(service.name)}
      description={texts.shareBody}
      action={texts.shareService}
    >
      <Switch label={texts.allProjects} value={isAll} onChange={(isAll) => form.set({ isAll })} />
      {!isAll &&
        names.map((name) => (
          <Switch
            key={name}
            label={name}
            value={projects.includes(name)}
            onChange={(isOn) => form.set({ projects: isOn ? [...projects, name] : projects.filter((it) => it !== name) })}
          />
        ))}
    </FormDialog>
  );
}
