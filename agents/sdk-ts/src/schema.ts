// Generated from the OpenAPI document by `npm run api-types`. Do not edit.
export type Api = components["schemas"];
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export interface components {
    schemas: {
        /** @description Bytes in readable form: a string for text, otherwise an object with the bytes in base64. */
        Action: components["schemas"]["Written"];
        /**
         * @description The kind of action that needs approval during a task.
         * @enum {string}
         */
        ActionKind: "sandbox" | "publish" | "command";
        /**
         * @description The status of an agent.
         * @enum {string}
         */
        AgentStatus: "IDLE" | "BUSY" | "OFFLINE" | "DEACTIVATED";
        /** @description Tells an agent which work not to start, and to interrupt as soon as it can. */
        AgentStop: {
            reason?: string | null;
            scope: components["schemas"]["StopScope"];
            /**
             * Format: uuid
             * @description The running task that it applies to; null means all of the agent's work.
             */
            task_id?: string | null;
        };
        /** @description The outcome of appending lines. */
        AppendedLogLines: {
            /**
             * Format: int32
             * @description How many of the lines were stored.
             */
            accepted: number;
            /** @description The log is full: further lines are dropped. */
            truncated: boolean;
        };
        /**
         * @description The role of a user or a service account.
         * @enum {string}
         */
        AppRole: "admin" | "supervisor" | "viewer";
        /** @description A request for approval. */
        Approval: {
            action?: components["schemas"]["Action"] | null;
            consumed_at?: components["schemas"]["Timestamp"] | null;
            cost_usd?: components["schemas"]["Usd"] | null;
            created_at: components["schemas"]["Timestamp"];
            decided_at?: components["schemas"]["Timestamp"] | null;
            /**
             * @description How it was decided: `approve`, `substitute`, `reject`, `revise`, `stop` or `expire`. Null
             *     while pending or once withdrawn.
             */
            decision?: string | null;
            /** @description Details of the request: for a budget, the service, the amount needed and the reason. */
            detail?: unknown;
            /** @description SHA-256 of the exact action, in hexadecimal. Only that action can be carried out. */
            digest: string;
            /** @description The users who may approve; null if approval is not restricted to specific users. */
            eligible_people?: string[] | null;
            eligible_role?: components["schemas"]["AppRole"] | null;
            expires_at?: components["schemas"]["Timestamp"] | null;
            /**
             * Format: uuid
             * @description The standing grant that approved it automatically.
             */
            grant_id?: string | null;
            /** Format: uuid */
            id: string;
            /** @description Whether a user approved their own request, as the setting `self_approval` allows. */
            is_own_request: boolean;
            /** @description The key that the agent used for the request. */
            key?: string | null;
            /** @description The comment on the decision. */
            note?: string | null;
            /** @description Expressions that must hold when the action is carried out. */
            preconditions: string[];
            /**
             * Format: int32
             * @description The number of approvals required.
             */
            quorum: number;
            /** Format: uuid */
            requested_by?: string | null;
            status: components["schemas"]["ApprovalStatus"];
            /**
             * @description The subject: a task, budget or grant; a marketplace item to publish; a step that must not
             *     run twice; or an agent's exact action (sandbox, publish or command).
             */
            subject: string;
            /**
             * Format: uuid
             * @description The task that it is about, the grant, or the item.
             */
            subject_id: string;
            /** @description A description of the action for approvers. */
            summary?: string | null;
            /** @description Whether the task or its agent's action may contain untrusted input. */
            trust: components["schemas"]["Trust"];
            usable_until?: components["schemas"]["Timestamp"] | null;
        };
        /**
         * @description The status of an approval request.
         * @enum {string}
         */
        ApprovalStatus: "PENDING" | "APPROVED" | "REJECTED" | "EXPIRED";
        /** @description The account that a task waits for. */
        AskedConnection: {
            /** @description `shared`, `user` or `customer`. */
            account: string;
            server: string;
            /** Format: uuid */
            user_id?: string | null;
        };
        /** @description The files that a call finds. */
        CallFiles: {
            /** @description A hash of each path that changed since the previous call, or `""` if it was deleted. */
            changed?: {
                [key: string]: string;
            } | null;
            /** @description Of all open workspaces. A result or an approval counts only for the digest that it had. */
            digest?: string | null;
            /**
             * @description Allows the verdict `other_files`: the call was recorded with another digest, so let parallel
             *     calls go first.
             */
            patient?: boolean | null;
            /** @description Paths that earlier calls changed in a sandbox that is not a workspace. */
            unrecorded?: string[] | null;
        };
        /** @description The commit that a task works on. Fetch it from the git remote `/api/tasks/{id}/git`. */
        Checkout: {
            /** @description For a turn: the head of the base branch when `commit` was fixed. */
            base_commit?: string | null;
            /** @description For a turn: the name of the base branch, which is usually the default branch. */
            base_ref?: string | null;
            branch?: string | null;
            /** @description False for a review, a fork and a replay. */
            can_propose: boolean;
            /** @description Null until the bridge has fetched it. It is the same in every attempt. */
            commit?: string | null;
            environment?: components["schemas"]["RepositoryEnvironment"] | null;
            generated_files?: components["schemas"]["GeneratedFiles"] | null;
            goal?: components["schemas"]["Goal"] | null;
            /** @description Whether `environment` comes from the assignment, because the repository has no file. */
            has_given_environment?: boolean;
            /** @description False for a review. */
            is_turn: boolean;
            /**
             * Format: int32
             * @description Null for a review and for an assignment.
             */
            issue_number?: number | null;
            /**
             * Format: int64
             * @description The limit on their total size.
             */
            max_bytes: number;
            /**
             * Format: int64
             * @description The limit on a proposal's changed files.
             */
            max_files: number;
            /** @description The base's commit to merge, if the pull request conflicts with it. */
            merge_commit?: string | null;
            patch?: components["schemas"]["EarlierPatch"] | null;
            plan?: components["schemas"]["TurnPlan"] | null;
            /** @description The issue, the earlier turns and this turn's message. */
            prompt?: string | null;
            /** @description The head of that branch when `commit` was fixed. */
            pull_base_commit?: string | null;
            /** @description The pull request's base, if a maintainer has chosen another than `base_ref`. */
            pull_base_ref?: string | null;
            /** @description The current title. Null without a pull request. */
            pull_request_title?: string | null;
            repository: string;
            /**
             * @description For a turn: the submodules of `base_commit`. Fetch entry N, counted from 0, from the git
             *     remote `/api/tasks/{id}/git/submodules/N`.
             */
            submodules?: components["schemas"]["Submodule"][];
        };
        /** @description A claimed task. */
        ClaimedTask: {
            /** Format: int32 */
            attempt: number;
            description?: string | null;
            /**
             * Format: uuid
             * @description The hold that reserves the task's estimated cost; settle or release it.
             */
            hold_id?: string | null;
            /** @description Extended by every heartbeat. A task whose lease expired is given to another agent. */
            lease_expires_at: components["schemas"]["Timestamp"];
            /**
             * Format: uuid
             * @description Proves that the task is this agent's; needed to extend, complete or fail it.
             */
            lease_token: string;
            payload: unknown;
            priority: components["schemas"]["TaskPriority"];
            /** Format: uuid */
            service_id?: string | null;
            /** Format: uuid */
            task_id: string;
            title: string;
            /** @description The trace that the task belongs to (W3C Trace Context); work on it continues this trace. */
            traceparent?: string | null;
            /** @description Whether the task may contain untrusted input, such as a prompt injection. */
            trust: components["schemas"]["Trust"];
            /** Format: uuid */
            workflow_run_id?: string | null;
        };
        /** @description The tasks that an agent claimed. */
        ClaimedTasks: {
            items: components["schemas"]["ClaimedTask"][];
        };
        /** @description How many tasks an agent wants, and how long it waits for the first. */
        ClaimRequest: {
            /**
             * Format: int32
             * @default 1
             */
            max_tasks?: number;
            /**
             * Format: int64
             * @description 0 returns immediately; otherwise the request waits for a task for up to this long.
             * @default 0
             */
            wait_seconds?: number;
        };
        /** @description The status DONE, or the problem that kept the task from being completed. */
        CompletionOutcome: {
            problem?: components["schemas"]["Problem"] | null;
            status?: components["schemas"]["TaskStatus"] | null;
            /** Format: uuid */
            task_id: string;
        };
        /** @description The outcome of each completion, in the order of the request. */
        CompletionOutcomes: {
            items: components["schemas"]["CompletionOutcome"][];
        };
        /** @description A server at which an account was connected. */
        ConnectedTool: {
            server: string;
        };
        /** @description The unpublished change that a turn continues, as a file of an earlier turn. */
        EarlierPatch: {
            /** Format: uuid */
            file_id: string;
            /** @description The checkout's `merge_commit`, if the patch already contains that merge. */
            merge_commit?: string | null;
            /** @description The commit that it was made for. */
            parent: string;
            /** Format: uuid */
            task_id: string;
        };
        /** @description The result of emitting an event. */
        EmittedEvent: {
            /**
             * @description False if it has no effect, because an earlier event has this name and key, or without a key
             *     also this task and payload.
             */
            first: boolean;
            /**
             * Format: int64
             * @description How many tasks were woken.
             */
            woken: number;
        };
        /** @description A test that fails with the change. */
        FailedTest: {
            /** @description False if it also fails on the base. */
            is_new: boolean;
            message: string;
            name: string;
        };
        /** @description A failed attempt. */
        FailureReport: {
            /**
             * @description For a coding agent's turn: a typed cause, such as `setup_failed` or `provider_unavailable`. It
             *     chooses the words of the public comment, which never has the error itself.
             */
            cause?: string | null;
            /**
             * @description Why it failed. Characters that cannot be stored are replaced: U+0000 with ␀, an unpaired
             *     surrogate with �. Truncated at 10,000 characters.
             */
            error: string;
            /** Format: uuid */
            lease_token: string;
            /**
             * Format: int32
             * @description Minimum delay before the retry, at most a year; default: exponential backoff. If the agent
             *     has reached its limit of waiting tasks, the delay is capped at the backoff.
             */
            retry_after_seconds?: number | null;
            /**
             * @description Whether another attempt may succeed.
             * @default true
             */
            retryable?: boolean;
        };
        /** @description A step that ran without having been begun. */
        FinishedStep: {
            /** @description `pure` or `idempotent`. */
            effect: components["schemas"]["StepEffect"];
            key: string;
            /** Format: uuid */
            lease_token: string;
            /**
             * Format: int32
             * @description How long it took.
             */
            milliseconds?: number;
            result?: unknown;
            /** Format: uuid */
            task_id: string;
        };
        /** @description A new folder whose path matches `folder` is left out if it has `file`. */
        FolderMarker: {
            file: string;
            folder: string;
        };
        /** @description The arguments of an OpenAI or Anthropic client whose calls belong to a task. */
        GatewayAccess: {
            /** @description Valid until the lease ends, and only at the gateway. */
            api_key: string;
            base_url: string;
        };
        /** @description The rules for the files that tools generate, which a proposal leaves out. */
        GeneratedFiles: {
            /** @description Patterns for the names of folders that are left out, unless the repository tracks one. */
            folders: string[];
            /** @description A setup's new files with these names are proposed if the agent changes or stages them. */
            lock_files: string[];
            markers: components["schemas"]["FolderMarker"][];
            /** @description The names of folders whose lock files belong to dependencies. */
            vendored: string[];
        };
        /** @description A command that passes when the work is done. */
        Goal: {
            /** @description Whether to run it on `commit` first, and report that to `/api/tasks/{id}/goal`. */
            checks_base: boolean;
            command: string;
            /** @description False once a pull request exists. Its status is then only reported. */
            is_required: boolean;
            /** @description A newer head of the base, on which to run and report it first. The turn has earlier work. */
            recheck_commit?: string | null;
            /** @description The run's variables, for the command's environment. */
            variables: Record<string, unknown>;
        };
        /** @description An agent's status report. */
        Heartbeat: {
            /**
             * @description An object with anything worth showing, such as load or progress; at most 16 KiB besides its
             *     `lease_tokens`.
             */
            detail?: Record<string, unknown> | null;
        };
        /** @description The response to a heartbeat. */
        HeartbeatAnswer: {
            /** Format: int64 */
            active_task_count: number;
            /** Format: int64 */
            leases_extended: number;
            /** @description RabbitMQ queues that announce tasks the agent can run. */
            queues: string[];
            status: components["schemas"]["AgentStatus"];
            /** @description The agent is deactivated: it should finish its running tasks and exit. */
            stop: boolean;
            /** @description Stops and pauses that affect this agent. It receives no tasks that they cover. */
            stops?: components["schemas"]["AgentStop"][];
        };
        /** @description Binary data. */
        InBase64: {
            base64: string;
        };
        /**
         * @description The severity of a log line.
         * @enum {string}
         */
        LogLevel: "debug" | "info" | "warning" | "error";
        /** @description The earlier turns of a conversation, for a prompt. */
        ModelHistory: {
            /** @description Lists the `once` calls and steps of dropped turns. */
            note?: string | null;
            /** @description Oldest first. */
            turns: components["schemas"]["ShortTurn"][];
            /** @description Always false. Released SDKs require this member. */
            use_transcripts: boolean;
        };
        /** @description The limits of a history for a prompt. */
        ModelHistoryRequest: {
            /** Format: uuid */
            lease_token: string;
            /**
             * Format: int32
             * @description For all text, from 10,000 to 16 MiB. The default is 256 KiB.
             */
            max_bytes?: number | null;
            /**
             * Format: int32
             * @description For images and PDFs, including the task's own. The default is 16 MiB.
             */
            max_media_bytes?: number | null;
            /**
             * Format: int32
             * @description Exactly this many turns, if they fit. By default up to 50, dropped in blocks.
             */
            max_turns?: number | null;
            /** @description The tools whose shortened results are also returned whole. */
            whole_results?: string[] | null;
        };
        /** @description An exact action that an agent asks for. */
        NewApproval: {
            /** @description The exact bytes to approve; at most 256 KiB. */
            action: components["schemas"]["Action"];
            cost_usd?: components["schemas"]["Usd"] | null;
            eligible_people?: string[] | null;
            eligible_role?: components["schemas"]["AppRole"] | null;
            /**
             * Format: int32
             * @description Null: the setting `approval_expiry_seconds`.
             */
            expires_in_seconds?: number | null;
            /**
             * @description Distinguishes several requests of one task.
             * @default approval
             */
            key?: string;
            /** Format: uuid */
            lease_token: string;
            /** @default reject */
            on_expiry?: components["schemas"]["OnExpiry"];
            /** @description Expressions over `task`, `services` and `now` that must hold when it is carried out. */
            preconditions?: string[];
            /**
             * Format: int32
             * @description How many must approve; not fewer than the setting `approval_quorum`.
             */
            quorum?: number | null;
            /** @default command */
            subject?: components["schemas"]["ActionKind"];
            /** @description A description of the action for approvers. */
            summary?: string | null;
            /** Format: uuid */
            task_id: string;
        };
        /** @description An event to emit. */
        NewEvent: {
            /**
             * @description The event's key. Only the first event with a given name and key takes effect. An event
             *     without a key reaches the tasks that exist when it is emitted.
             */
            key?: string;
            name: string;
            /** @description Passed to the waiting tasks. */
            payload?: unknown;
            /**
             * Format: uuid
             * @description The task that emits it. Erasing that task erases the event.
             */
            task_id?: string | null;
        };
        /** @description A line to append. */
        NewLogLine: {
            level?: components["schemas"]["LogLevel"];
            /** @description Cut at 8,192 characters. */
            message: string;
        };
        /** @description A change to the task's checkout. */
        NewProposal: {
            /** @description The text of a new pull request. It is cut at 20,000 characters. */
            body?: string | null;
            /** @description The commit's whole message, which takes the place of `title` there. */
            commit_message?: string | null;
            files: components["schemas"]["ProposedFile"][];
            /** Format: uuid */
            lease_token: string;
            /** @description Up to 100 new files and folders of the agent that are not proposed. */
            left_out?: string[] | null;
            /** @description Who has changed files in this turn: `agent` (the default), `script`, `both` or `nobody`. */
            made_by?: string | null;
            /** @description The checkout's `merge_commit`, if the tree merges it. `files` are then relative to it. */
            merge_commit?: string | null;
            /** @description The commit of the checkout. */
            parent: string;
            /** @description The title of the pull request, new or existing. If one is open, `files` may then be empty. */
            pull_request_title?: string | null;
            /**
             * @description Whether `body` replaces the text of the proposal that this one revises. By default it is
             *     appended if the files have changed.
             */
            replaces_body?: boolean | null;
            /** @description Posted where the request was made, once the change is published. It is cut like `body`. */
            reply?: string | null;
            /** @description The title of the commit, and of a new pull request. */
            title?: string | null;
            /** @description The id of the changed tree. */
            tree: string;
            verification?: components["schemas"]["NewVerification"] | null;
        };
        /** @description A question to ask. */
        NewQuestion: {
            /**
             * Format: int32
             * @description A day when left out.
             */
            expires_in_seconds?: number | null;
            /** Format: uuid */
            lease_token: string;
            /** @description The JSON Schema of the answer, at most 32 KiB. */
            schema?: Record<string, unknown> | null;
            /** @description The question's name among the task's steps, under which the answer is kept. */
            step: string;
            text: string;
        };
        /** @description The input of a new run. */
        NewRun: {
            budget_usd?: components["schemas"]["Usd"] | null;
            /** @description The customer of the run's tasks. */
            customer?: string | null;
            /** @description As the workflow's `variables_schema` declares them; at most 256 KiB. */
            variables?: unknown;
        };
        /** @description A task to create. */
        NewTask: {
            budget_usd?: components["schemas"]["Usd"] | null;
            /** @description Tasks of a project with the same key share a limit on how many run at once. */
            concurrency_key?: string | null;
            /**
             * Format: int32
             * @description The most tasks of that key that run at once; 1 when left out. Requires `concurrency_key`.
             */
            concurrency_limit?: number | null;
            /**
             * @description Tasks with the same conversation run one by one, in the order of creation. They must have the
             *     same customer, and no parent or concurrency key.
             */
            conversation?: string | null;
            /** @description The application's own id of the customer. A child has its parent's. */
            customer?: string | null;
            /** @description Tasks that must be DONE or SKIPPED first. */
            depends_on?: string[];
            /** @description At most 1 MiB. */
            description?: string | null;
            estimated_cost_usd?: components["schemas"]["Usd"] | null;
            /** @description Input files: ids from `POST /api/files`. */
            files?: string[] | null;
            /**
             * Format: uuid
             * @description With `replaces`: the last turn that the customer has seen. If the conversation has a later
             *     one, the request gets 409.
             */
            last_turn?: string | null;
            /**
             * Format: int32
             * @description Shortens the lease, so that a crashed agent is noticed sooner. Requires `conversation`.
             */
            lease_seconds?: number | null;
            /**
             * Format: int32
             * @default 3
             */
            max_retries?: number;
            /** @description A user must approve it before an agent may take it. */
            needs_approval?: boolean;
            /**
             * @description If an earlier turn has an open question: `wait` for its answer (the default), or `decline`
             *     it. Requires `conversation`.
             */
            on_question?: string | null;
            /** Format: uuid */
            parent_task_id?: string | null;
            /**
             * @description Input for the agent; at most 256 KiB. So that every client can read it, it may have at most
             *     64 levels of nesting, no number of more than 400 characters without its exponent, and no
             *     character U+0000.
             */
            payload?: unknown;
            priority?: components["schemas"]["TaskPriority"] | null;
            /**
             * Format: uuid
             * @description An earlier turn of the conversation. This turn replaces it and those after it, and cancels
             *     the unfinished ones.
             */
            replaces?: string | null;
            /** @description Only agents with all of these may take it. */
            required_capabilities?: string[];
            run_at?: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            service_id?: string | null;
            /**
             * Format: int32
             * @description An attempt that runs for longer is ended and counts as a failure, regardless of heartbeats.
             */
            timeout_seconds?: number | null;
            title: string;
            /**
             * @description The trace that the task belongs to (W3C Trace Context); the header `traceparent` when left
             *     out.
             */
            traceparent?: string | null;
            /**
             * @description The task's content is untrusted input, such as an email from outside. Its `trust` becomes
             *     `external`, so its `once` tool calls need approval.
             */
            untrusted?: boolean | null;
        };
        /** @description The account to connect. */
        NewToolAuthorization: {
            /**
             * @description The customer, for a server that uses customers' accounts. Take it from your application's
             *     own sign-in.
             */
            customer?: string | null;
            /**
             * @description With `customer`: your page to which the browser returns, with the parameter `tool_consent`.
             *     Never take it from the customer's request.
             */
            return_url?: string | null;
            server: string;
            /**
             * Format: uuid
             * @description The request is refused unless you are this user.
             */
            user_id?: string | null;
        };
        /** @description A call of a function tool that an agent is about to make. */
        NewToolCall: {
            /** @description Whether a user must approve the call. Implies the effect `once`. */
            approval?: boolean;
            /** @description With `customer`, the task's customer approves the call, as a question. */
            approver?: string | null;
            /** @description The JSON text of an object, with sorted keys and no spaces; at most 8 MiB. */
            arguments: string;
            /**
             * @description A digest of each field of the tool's context, by name. If one differs from the recorded
             *     call's, a user decides whether this is the same work. A value can be several digests,
             *     separated by spaces, of which one must be equal.
             */
            context?: {
                [key: string]: string;
            } | null;
            effect?: components["schemas"]["StepEffect"];
            files?: components["schemas"]["CallFiles"] | null;
            /** @description `arguments` with the defaults that it omits, for policies and approvers. */
            full_arguments?: string | null;
            /**
             * @description The arguments that identify the effect of a `once` tool, such as `invoice` or
             *     `payment.invoice`. The call does not repeat an earlier one that had other values there.
             */
            identified_by?: string[] | null;
            /** Format: uuid */
            lease_token: string;
            /**
             * Format: int32
             * @description The call's number among this attempt's calls with the same tool and arguments.
             */
            occurrence: number;
            /** @description With `approver`: the text that the customer confirms. It is cut at 300 characters. */
            question?: string | null;
            /** @description With false, the tool runs in every attempt. */
            replay?: boolean | null;
            /** @description The keys of the steps that this attempt has replayed. */
            replayed_steps?: string[] | null;
            tool: string;
            /** @description The tool's result is untrusted input. After it, the task's `once` calls need approval. */
            untrusted?: boolean | null;
            /**
             * Format: int32
             * @description The seconds to wait in place for an approval. Any value, even 0, allows the verdict
             *     `pending`.
             */
            wait?: number | null;
            /** @description The keys of the enclosing steps, and the ids of the enclosing tool calls. */
            within?: string[] | null;
        };
        /**
         * @description A runner's record: either `skipped` alone, or at least `tree` and `commands`. It needs the
         *     agent's key, and may have 1 MiB.
         */
        NewVerification: {
            /** @description The checkout's scripts in order, and then its goal. The list may end after a failure. */
            commands?: components["schemas"]["VerificationRun"][] | null;
            /** @description An earlier run on the same tree, if that failed and this one passed. */
            earlier_commands?: components["schemas"]["VerificationRun"][] | null;
            /** @description Up to 500 existing tests and test settings that the whole branch changes, and its new settings. */
            edited_tests?: string[] | null;
            /**
             * @description `services` and `verify` again, with the tests and their settings as they are on the base.
             *     A change with edited tests needs them.
             */
            old_test_commands?: components["schemas"]["VerificationRun"][] | null;
            /** @description The same scripts on the base. Without them, the verdict is at best `unproven`. */
            parent_commands?: components["schemas"]["VerificationRun"][] | null;
            /** @description Up to 500 paths that the repairs changed. */
            repaired_paths?: string[] | null;
            /** Format: int32 */
            repairs?: number | null;
            /** @description Why nothing ran: `no_sandbox`. */
            skipped?: string | null;
            /** @description The id of the tree on which `commands` ran. */
            tree?: string | null;
            /** @description With inferred commands: up to 500 files of the branch's diff that they do not cover. */
            uncovered_paths?: string[] | null;
        };
        /** @description The condition that a task waits for: exactly one of `event`, `until` and `children`. */
        NewWait: {
            /** @description True: until none of the task's children is open. */
            children?: boolean;
            /** @description The name of an event. */
            event?: string | null;
            expires_at?: components["schemas"]["Timestamp"] | null;
            /**
             * Format: int32
             * @description Instead of `expires_at`: the timeout in seconds, which does not depend on the agent's clock.
             */
            expires_in_seconds?: number | null;
            /** @description With `event`: the event's key. */
            key?: string | null;
            /** Format: uuid */
            lease_token: string;
            /** @description With `event`: the payload to use on timeout. */
            otherwise?: unknown;
            /**
             * @description The wait's name among the task's steps, under which its outcome is stored. A task that waits
             *     for the same thing several times gives each wait its own name.
             */
            step?: string | null;
            until?: components["schemas"]["Timestamp"] | null;
        };
        /**
         * @description The action to take if the request is not decided in time. An expired request is never approved.
         * @enum {string}
         */
        OnExpiry: "reject" | "cancel";
        /** @description What an attempt needs to restore a workspace. */
        OpenWorkspace: {
            /** @description The archives of the saved state, in order. */
            changes: string[];
            later_calls: components["schemas"]["UnsavedCall"][];
            path?: string | null;
            /** @description Nothing was opened, because the previous runner may still save. Repeat the request soon. */
            pending: boolean;
            /** Format: int64 */
            room_bytes: number;
            /** @description For `runner`: the key with which it encrypts the secrets that it masks in archives. */
            secrets_key?: string | null;
            /** @description The archives of each finished step. */
            steps: {
                [key: string]: string[];
            };
            /** @description The steps that finished before the task had this workspace. */
            unrecorded_steps: string[];
        };
        /**
         * @description How a task ended.
         * @enum {string}
         */
        Outcome: "DONE" | "FAILED";
        /** @description A refused or failed request (RFC 9457). */
        Problem: {
            /**
             * @description A stable, machine-readable code.
             * @example invalid_argument
             */
            code: string;
            /**
             * @description A human-readable explanation.
             * @example title must be 1 to 500 characters long
             */
            detail: string;
            /**
             * @description The request field that caused the error, if there is one.
             * @example title
             */
            field?: string | null;
            /**
             * Format: int32
             * @example 422
             */
            status: number;
            /** @example Unprocessable Entity */
            title: string;
            /** @example about:blank */
            type: string;
        };
        /** @description A changed path. A deletion has no mode and no blob. */
        ProposedFile: {
            blob?: string | null;
            /** @example 100644 */
            mode?: string | null;
            path: string;
        };
        /** @description An open question. */
        Question: {
            /** @description The tool's exact arguments. */
            arguments?: unknown;
            connection?: components["schemas"]["AskedConnection"] | null;
            expires_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            id: string;
            /**
             * @description `question`, `approval` to confirm a tool call with true or false, or `connection`, which is
             *     answered by connecting an account and declined with false.
             */
            kind: string;
            /** @description The JSON Schema of the answer. Without one, the answer is a string. */
            schema?: unknown;
            /** Format: uuid */
            task_id: string;
            text: string;
            /** @description The tool of an approval. */
            tool?: string | null;
        };
        /** @description A step that the task has begun or finished. */
        RecordedStep: {
            cost_usd?: components["schemas"]["Usd"] | null;
            /** @description True: use `result`. False: begin the step. */
            is_replayable: boolean;
            key: string;
            /** @description With the keys in the order in which they were saved. */
            result?: unknown;
            /**
             * Format: int32
             * @description How many times it started.
             */
            tries: number;
        };
        /** @description Up to 1,000 steps and waits, by key. */
        RecordedSteps: {
            items: components["schemas"]["RecordedStep"][];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor?: string | null;
        };
        /** @description The tests in the reports of one command, compared with those of the base. */
        ReportedTests: {
            /**
             * Format: int32
             * @default 0
             */
            failed?: number;
            /**
             * @description The first failures. A stored verification lists them as `failed_tests` instead.
             * @default []
             */
            failures?: components["schemas"]["FailedTest"][];
            /** @default false */
            has_unnamed_failures?: boolean;
            /**
             * @description Whether a program has printed only its totals.
             * @default false
             */
            has_unnamed_passes?: boolean;
            /**
             * @description Whether the base has a report too.
             * @default false
             */
            is_compared?: boolean;
            /**
             * Format: int32
             * @description The tests that ran on the base, and are missing or skipped.
             * @default 0
             */
            missing?: number;
            /**
             * @description The same for `missing_tests`.
             * @default []
             */
            missing_names?: string[];
            /**
             * Format: int32
             * @default 0
             */
            new_failures?: number;
            /**
             * Format: int32
             * @default 0
             */
            passed?: number;
            /**
             * Format: int32
             * @description Without those that count as `missing`.
             * @default 0
             */
            skipped?: number;
        };
        /** @description The scripts in `.github/devart.yml` at a turn's `base_commit`. */
        RepositoryEnvironment: {
            /** @description Patterns for the test reports that those commands write. */
            reports?: string[];
            services?: string | null;
            setup?: string | null;
            /** @description In the order of the file. */
            verify: components["schemas"]["VerifyCommand"][];
        };
        /** @description A run of a workflow. */
        Run: {
            cost_usd?: components["schemas"]["Usd"] | null;
            finished_at?: components["schemas"]["Timestamp"] | null;
            /**
             * Format: uuid
             * @description The run whose results it reuses.
             */
            forked_from?: string | null;
            /** Format: uuid */
            id: string;
            /** @description Why it ended without success. */
            reason?: string | null;
            /**
             * Format: uuid
             * @description The schedule that started it.
             */
            schedule_id?: string | null;
            started_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            started_by?: string | null;
            status: components["schemas"]["RunStatus"];
            /**
             * Format: int64
             * @description How many of them are DONE or SKIPPED.
             */
            templates_done: number;
            /**
             * Format: int64
             * @description How many templates it has.
             */
            templates_total: number;
            trust: components["schemas"]["Trust"];
            variables: unknown;
            /** Format: int32 */
            version: number;
            /** @description The workflow's name. */
            workflow: string;
            /** Format: uuid */
            workflow_id: string;
        };
        /**
         * @description The status of a workflow run.
         * @enum {string}
         */
        RunStatus: "RUNNING" | "PAUSED" | "COMPLETED" | "FAILED" | "CANCELLED";
        /** @description The outcome of each item, in the order of the request. */
        SavedSteps: {
            /** @description False: begin and complete that step by itself. */
            saved: boolean[];
        };
        /** @description An earlier turn, shortened. */
        ShortTurn: {
            files: components["schemas"]["ShortTurnFile"][];
            /** @description Whether its model responded with `reasoning_content` or `reasoning_text`. */
            has_plain_reasoning: boolean;
            /**
             * Format: int32
             * @description The length to which its results were cut.
             */
            max_result_bytes: number;
            message: string;
            /** @description Says how it ended, what is left out, and what its child tasks did. */
            note?: string | null;
            /** @description Its answer. */
            parts: components["schemas"]["TurnPart"][];
            /** Format: uuid */
            task_id: string;
            /** @description JSON texts by the `number` of their part, for the tools in the request's `whole_results`. */
            whole_results?: {
                [key: string]: string | null;
            } | null;
        };
        /** @description An input file of an earlier turn. */
        ShortTurnFile: components["schemas"]["TaskFile"] & {
            /** @description Whether the prompt has room for its content. */
            is_shown: boolean;
        };
        /** @description A request to finish a task. */
        StatusChange: {
            /**
             * @description With FAILED: the reason. Characters that cannot be stored are replaced: U+0000 with ␀, an
             *     unpaired surrogate with �. Truncated at 10,000 characters.
             */
            error?: string | null;
            /** Format: uuid */
            lease_token: string;
            /** @description With DONE: the result; at most 256 KiB, with the same JSON restrictions as a task's payload. */
            result?: unknown;
            status: components["schemas"]["Outcome"];
        };
        /**
         * @description The effect of running a step twice.
         * @enum {string}
         */
        StepEffect: "pure" | "idempotent" | "once";
        /** @description How a task names its steps. */
        StepNaming: {
            /** @description Whether `POST /api/tasks/{id}/recorded-steps` has any items. */
            has_steps: boolean;
            /**
             * @description `unique`: within their enclosing step or tool call. `numbered`: by their order, since an
             *     older SDK began the task. `waiting`: the lease has ended, and the task waits for a user.
             */
            naming: string;
        };
        /** @description Whether to run a step. */
        StepPermit: {
            /**
             * Format: uuid
             * @description With ASKED: the approval request.
             */
            approval_id?: string | null;
            cost_usd?: components["schemas"]["Usd"] | null;
            key: string;
            /** @description With DONE: its result, with the keys in the order in which they were saved. */
            result?: unknown;
            /**
             * @description RUNNING: run it. DONE: an earlier attempt finished it. ASKED: a user must decide, and the
             *     agent has lost the task.
             */
            status: string;
            /** @description Present if the replayed original wrote to the task's stream. See `POST /api/streams`. */
            streamed?: boolean;
            /** Format: uuid */
            task_id: string;
            /**
             * Format: int32
             * @description How many times it started.
             */
            tries: number;
        };
        /**
         * @description The scope of a stop.
         * @enum {string}
         */
        StopScope: "all" | "agent" | "service" | "run" | "task";
        /** @description The outcome of one write. A refused write stores nothing. */
        StreamResult: {
            /** @description `ok`, `lease_lost`, `too_large` or `invalid_argument`. */
            code: string;
            detail?: string | null;
            /** Format: uuid */
            task_id: string;
        };
        /** @description The outcome of each write, in the order of the request. */
        StreamResults: {
            results: components["schemas"]["StreamResult"][];
        };
        /** @description An entry of `.gitmodules`. */
        Submodule: {
            path: string;
            /** @description Why it cannot be fetched, with the fix. Null if it can. */
            problem?: string | null;
            url: string;
        };
        /** @description A piece of work. */
        Task: {
            /**
             * Format: uuid
             * @description The agent that holds the task, or held it last.
             */
            agent_id?: string | null;
            /**
             * Format: int32
             * @description How many times the task was claimed.
             */
            attempt: number;
            claimed_at?: components["schemas"]["Timestamp"] | null;
            /** @description Tasks of a project with the same key share a limit on how many run at once. */
            concurrency_key?: string | null;
            /**
             * Format: int32
             * @description The most tasks of that key that run at once.
             */
            concurrency_limit?: number | null;
            /** @description The conversation of which the task is a turn. */
            conversation?: string | null;
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            created_by?: string | null;
            /** @description The application's own id of the customer. */
            customer?: string | null;
            description?: string | null;
            estimated_cost_usd?: components["schemas"]["Usd"] | null;
            finished_at?: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            id: string;
            /** @description Whether the task is flagged for costing far more than others of its kind. */
            is_flagged: boolean;
            /** @description For a turn: whether an edit or a regeneration has replaced it. */
            is_replaced?: boolean | null;
            kind: components["schemas"]["TaskKind"];
            last_error?: string | null;
            lease_expires_at?: components["schemas"]["Timestamp"] | null;
            /** Format: int32 */
            max_retries: number;
            /** Format: uuid */
            parent_task_id?: string | null;
            payload: unknown;
            priority: components["schemas"]["TaskPriority"];
            /**
             * Format: uuid
             * @description The task that this one repeats.
             */
            replay_of?: string | null;
            /** @description For an external task: the single repository that it comes from. */
            repository?: string | null;
            required_capabilities: string[];
            result?: unknown;
            /** Format: int32 */
            retry_count: number;
            run_at?: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            service_id?: string | null;
            status: components["schemas"]["TaskStatus"];
            /** Format: uuid */
            template_id?: string | null;
            /**
             * Format: int32
             * @description How long an attempt may run, regardless of heartbeats.
             */
            timeout_seconds?: number | null;
            title: string;
            /** @description The trace that the task belongs to (W3C Trace Context). */
            traceparent?: string | null;
            trust: components["schemas"]["Trust"];
            /**
             * @description What an AWAITING_APPROVAL or WAITING task waits for: `people`, `money`, `event`, `time`,
             *     `children` or `question`.
             */
            waits_for?: string | null;
            /** @description The outcome of its last wait, if it waited. */
            wake?: unknown;
            /** Format: uuid */
            workflow_run_id?: string | null;
        };
        /** @description A token for a customer's browser. */
        TaskAccessToken: {
            expires_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            task_id: string;
            token: string;
        };
        /** @description A task to mark DONE. */
        TaskCompletion: {
            /** Format: uuid */
            lease_token: string;
            /** @description At most 256 KiB, with the same JSON restrictions as a task's payload. */
            result?: unknown;
            /** Format: uuid */
            task_id: string;
        };
        /** @description Tasks to mark DONE. */
        TaskCompletions: {
            items: components["schemas"]["TaskCompletion"][];
        };
        /** @description A file of a task. */
        TaskFile: {
            /** @description The type that the uploader declared, or else the type for the file's extension. */
            content_type: string;
            created_at: components["schemas"]["Timestamp"];
            /**
             * Format: uuid
             * @description Derived from the kind, name, type and content.
             */
            id: string;
            /** @description `input` or `output`. */
            kind: string;
            name: string;
            /**
             * Format: int64
             * @description In bytes.
             */
            size: number;
            /**
             * Format: uuid
             * @description Null for an upload that no task has yet.
             */
            task_id?: string | null;
        };
        /** @description The files of a task, by kind and name. */
        TaskFiles: {
            items: components["schemas"]["TaskFile"][];
        };
        /**
         * @description What a task is.
         * @enum {string}
         */
        TaskKind: "task" | "turn" | "assignment";
        /** @description The parts of a task that its customer may see. */
        TaskOutput: {
            /** @description Its output files. */
            files: components["schemas"]["TaskFile"][];
            question?: components["schemas"]["Question"] | null;
            /** @description True from the loss of its agent until a new attempt has caught up with its stream. */
            recovering?: boolean | null;
            /** @description Null until the task is DONE. */
            result?: unknown;
            status: components["schemas"]["TaskStatus"];
            /** Format: uuid */
            task_id: string;
            /**
             * @description For a task that ended without a result, the outcome of each recorded tool call that it
             *     streamed, by `toolCallId`: `succeeded`, `failed`, `unknown` or `not_run`.
             */
            tool_outcomes?: {
                [key: string]: string;
            } | null;
            /** @description `question`, `people`, `money`, `event`, `time` or `children`. */
            waits_for?: string | null;
        };
        /**
         * @description How urgent a task is, in the order in which tasks are claimed.
         * @enum {string}
         */
        TaskPriority: "CRITICAL" | "HIGH" | "MEDIUM" | "LOW";
        /** @description A task that its agent has no handler for, or cannot run right now. */
        TaskRefusal: {
            /** @description As for a failure. With `provider_unavailable`, a turn fails after a day. */
            cause?: string | null;
            /** @description The reason, in the same form as a failure's error. */
            error: string;
            /**
             * @description The agent supports this task but cannot run it now. The task is offered again, whatever its
             *     required capabilities.
             * @default false
             */
            for_now?: boolean;
            /** Format: uuid */
            lease_token: string;
        };
        /**
         * @description The status of a task.
         * @enum {string}
         */
        TaskStatus: "BLOCKED" | "AWAITING_APPROVAL" | "SCHEDULED" | "TODO" | "IN_PROGRESS" | "WAITING" | "DONE" | "SKIPPED" | "FAILED" | "CANCELLED";
        /**
         * Format: date-time
         * @description A point in time, as RFC 3339 with an offset. In requests, it must be from 1970-01-01T00:00:00Z
         *     to before 3000-01-01T00:00:00Z.
         * @example 2026-01-31T12:00:00Z
         */
        Timestamp: string;
        /** @description Whether to run a tool. */
        ToolCallPermit: {
            /** Format: uuid */
            approval_id?: string | null;
            /** @description Present if the call is rejected or denied, and no model asked for it. */
            by_code?: boolean;
            /** Format: uuid */
            call_id?: string | null;
            error?: string | null;
            /** @description The `extra` that was saved with a replayed outcome. */
            extra?: string | null;
            /**
             * Format: int32
             * @description The call's number among the identical calls of all attempts.
             */
            occurrence: number;
            result?: string | null;
            /** @description Present if the replayed original wrote to the task's stream. See `POST /api/streams`. */
            streamed?: boolean;
            /**
             * @description `run`: run the tool, then finish the call. `replay`: use `result` or `error`. `rejected`:
             *     give `error` to the model. `busy`: repeat the request when the task's other steps have
             *     finished. `pending`: repeat the request soon. The approval is not decided yet or, without
             *     `approval_id`, parallel calls may still be replayed. `waiting`: the lease has ended, and the
             *     task awaits approval or has failed with `error`.
             */
            verdict: string;
        };
        /** @description An account at a tool server. */
        ToolConnection: {
            /** @description `shared`, `user` or `customer`. */
            account: string;
            connected_at?: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            id: string;
            /** @description The user's email address, or the customer. */
            owner?: string | null;
            server: string;
            /**
             * @description `connected`, `requested` before the first consent, `expired` if it needs a new one, or
             *     `failing` after three requests in a row got no token that the server accepts.
             */
            status: string;
            /** Format: uuid */
            user_id?: string | null;
            /** Format: int64 */
            waiting_tasks: number;
        };
        /** @description The consent that the browser returned with, and the customer who is using the browser. */
        ToolConsent: {
            /** @description The customer, as identified by your application's own sign-in. */
            customer?: string | null;
            /** @description The parameter of that name in the URL to which the browser returned. */
            tool_consent: string;
        };
        /** @description The authorization server's consent page. It can be used once. */
        ToolConsentPage: {
            expires_at: components["schemas"]["Timestamp"];
            url: string;
        };
        /** @description A turn as its customer saw it. */
        Transcript: {
            /** @description The chunks of its stream, with each run of text or of deltas joined into one. */
            chunks: unknown[];
            /** @description Its input files. */
            files: components["schemas"]["TaskFile"][];
            /** @description The description, or else the title. */
            message: string;
            /** @description Only for an agent: tells a model that the turn did not finish, and which files it sent. */
            note?: string | null;
            output: components["schemas"]["TaskOutput"];
            /** Format: uuid */
            task_id: string;
            /** @description Only for an agent: the recorded tool calls, oldest first. */
            tool_calls?: components["schemas"]["TranscriptCall"][] | null;
        };
        /** @description A tool call of an earlier turn. */
        TranscriptCall: {
            /** @description JSON text. */
            arguments: string;
            /** @description The `toolCallId` under which the turn streamed the call, if it did. */
            call_id?: string | null;
            error?: string | null;
            /** @description `succeeded`, `failed`, `unknown` or `not_run`. */
            outcome: string;
            /** @description JSON text. */
            result?: string | null;
            tool: string;
        };
        /** @description A page of transcripts, newest first. */
        Transcripts: {
            items: components["schemas"]["Transcript"][];
            next_cursor?: string | null;
        };
        /**
         * @description Whether a task's content is trusted or comes from untrusted input.
         * @enum {string}
         */
        Trust: "internal" | "external";
        /** @description An earlier turn of a conversation. */
        Turn: {
            description?: string | null;
            files: components["schemas"]["TaskFile"][];
            payload: unknown;
            result?: unknown;
            /** Format: uuid */
            task_id: string;
            title: string;
        };
        /** @description A text, reasoning or tool call of an earlier turn. */
        TurnPart: {
            /** @description JSON text. */
            arguments?: string | null;
            error?: string | null;
            /**
             * Format: int64
             * @description Set if `result` was cut to a string: the call's number in its turn.
             */
            number?: number | null;
            /** @description `succeeded`, `failed`, `unknown` or `not_run`. */
            outcome?: string | null;
            /** @description JSON text, with notes in place of base64 images and files. */
            result?: string | null;
            text?: string | null;
            tool?: string | null;
            /** @description `text`, `reasoning` or `call`. */
            type: string;
        };
        /** @description Who makes a turn's change, and whose commands verify it. */
        TurnPlan: {
            /** @description When the coding agent starts: `first`, `if_needed` or `never`. */
            agent: string;
            /** @description Whether a runner has declined the turn with the cause `needs_agent`. */
            awaits_agent: boolean;
            /**
             * @description Whether to verify and propose even without a change, so that the pull request's head gets a
             *     verdict under revised instructions.
             */
            checks_head: boolean;
            /** @description For a runner with `no_agent`: whether another is online that may have a coding agent. */
            has_other_agent: boolean;
            /** @description Whether a runner has reported them. */
            is_inferred: boolean;
            may_change_workflows: boolean;
            /** @description Whether the runner may infer commands, because the turn has none. */
            may_infer: boolean;
            /** @description A condition to run on `commit` first, and to report to `/api/tasks/{id}/goal`. */
            only_if?: string | null;
            /** @description Whether the script starts from the base's files, although the branch has commits. */
            replaces_change: boolean;
            /** @description The text of a script to run after `setup`. */
            script?: string | null;
            /** @description The title that the open pull request is to get. */
            title?: string | null;
            /** @description The run's variables, for the environment of both. */
            variables: Record<string, unknown>;
        };
        /** @description A page of turns, newest first. */
        Turns: {
            items: components["schemas"]["Turn"][];
            next_cursor?: string | null;
        };
        /** @description A `once` call that the runner's last save may lack. */
        UnsavedCall: {
            /** @description JSON text, cut at 2,000 characters. */
            arguments: string;
            outcome: string;
            tool: string;
        };
        /**
         * Format: double
         * @description US dollars, exact: a JSON number with as many digits as the database holds, never a float.
         * @example 0.012
         */
        Usd: number;
        /** @description The action that is about to be carried out. */
        Use: {
            /** @description This request is the whole action, so nobody is asked about it after a failed attempt. */
            completes?: boolean;
            /** @description SHA-256, in hexadecimal, of the bytes that are sent or run now. */
            digest: string;
        };
        /** @description One run of a script. It passed if `exit_code` is 0 and there is no `problem`. */
        VerificationRun: {
            /** @description Empty for `--setup`. */
            command: string;
            /** Format: int32 */
            exit_code?: number | null;
            /** @description The key under `verify`, or `setup`, `services`, `--setup` or `goal`. */
            name: string;
            /** @description Null for a caller who may not read prompts. */
            output?: string | null;
            /** @description The name of the task's file with the whole output, if it failed and `output` is only the end. */
            output_file?: string | null;
            /** @description Another cause of failure, such as a timeout. */
            problem?: string | null;
            /** Format: double */
            seconds: number;
            /** @description `setup`, `services`, `verify` or `goal`. Before a change, also `only_if` or `script`. */
            stage: string;
            tests?: components["schemas"]["ReportedTests"] | null;
        };
        /** @description A named command that checks a change. */
        VerifyCommand: {
            command: string;
            name: string;
        };
        /** @description Whether a task waits. */
        Wait: {
            /** @description Why it is over: `reason` is event, time, children, approval, answer or expired. */
            outcome?: unknown;
            /** Format: uuid */
            task_id: string;
            /**
             * @description True: the agent has lost the task, which is requeued when the wait ends. False: the wait is
             *     over and the agent continues.
             */
            waiting: boolean;
        };
        /** @description An uploaded archive. */
        WorkspaceArchive: {
            /** Format: uuid */
            id: string;
        };
        /** @description A changed file. */
        WorkspaceFile: {
            path: string;
            /** Format: int64 */
            size?: number | null;
            /** @description `added`, `modified` or `deleted`. */
            status: string;
        };
        /** @description What is left of the task's 1 GiB of archives. */
        WorkspaceRoom: {
            /** Format: int64 */
            room_bytes: number;
        };
        /** @description A save of a workspace. */
        WorkspaceSave: {
            /**
             * Format: int32
             * @description How long ago the files were read.
             */
            age_ms?: number | null;
            /**
             * Format: uuid
             * @description The tool call that made the change.
             */
            call_id?: string | null;
            /** @description At most 1000 of the archive's files. */
            files?: components["schemas"]["WorkspaceFile"][] | null;
            /** @description For `runner`: the archive replaces all earlier ones. */
            full?: boolean | null;
            /**
             * Format: uuid
             * @description The archive with the change. A saved one can be named again for an enclosing call or step.
             */
            id?: string | null;
            /** @description For `runner`: the attempt makes no further save. */
            last?: boolean | null;
            /** Format: uuid */
            lease_token: string;
            /** @description The archives that this attempt has applied since its previous save. */
            replayed?: string[] | null;
            /** @description The key of the step that made the change. */
            step?: string | null;
        };
        /** @description The JSON representation. */
        Written: string | components["schemas"]["InBase64"];
    };
    responses: never;
    parameters: never;
    requestBodies: never;
    headers: never;
    pathItems: never;
}
export type $defs = Record<string, never>;
export type operations = Record<string, never>;
