import { Plus } from "lucide-react";
import { useState } from "react";
import { apiQuery, useCan, useMe, useQuery } from "@/api";
import { Page, useCommands } from "@/app";
import { texts } from "@/texts/projects";
import { Async, Button, KeysToRotate, Skeleton } from "@/ui";
import { BillingUsers } from "./BillingUsers";
import { Members } from "./Members";
import { ProjectForm } from "./ProjectForm";
import { ProjectSettings } from "./ProjectSettings";
import { ProjectTable } from "./ProjectTable";

export default function ProjectsPage() {
  const projects = useQuery(apiQuery("/api/projects"));
  const me = useMe();
  const can = useCan();
  const current = projects.data?.items.find(({ id }) => id === me?.project_id);
  const [isCreating, setCreating] = useState(false);
  const create = () => setCreating(true);
  useCommands([{ title: texts.create, keys: "c", needs: "installation", run: create }]);
  return (
    <Page
      narrow
      title={texts.title}
      actions={
        <Button kind="primary" icon={Plus} needs="installation" keys="c" onClick={create}>
          {texts.create}
        </Button>
      }
    >
      <div className="flex flex-col gap-4 pb-6">
        <Async query={projects} skeleton={<Skeleton height={96} />}>
          {({ items }) => <ProjectTable projects={items} />}
        </Async>
        <KeysToRotate />
        {current && can("viewer") && <ProjectSettings project={current} />}
        {current && can("admin") && <Members name={current.name} />}
        {can("installation") && <BillingUsers />}
      </div>
      {isCreating && <ProjectForm onClose={() => setCreating(false)} />}
    </Page>
  );
}
