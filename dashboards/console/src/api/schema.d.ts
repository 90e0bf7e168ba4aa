export interface paths {
    "/api/agents": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List agents */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    status?: components["schemas"]["AgentStatus"];
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Agent"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/agents/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get an agent */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["AgentDetail"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/agents/{id}/activation": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Activate or deactivate an agent */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["Activation"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Agent"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/agents/{id}/keys": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Create another key */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewKey"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["IssuedKey"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/agents/{id}/keys/{key_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Revoke a key */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                    key_id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/agents/{id}/pause": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Pause an agent */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewPause"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Stop"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/agents/{id}/request-sandbox": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Request a sandbox */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewSandbox"];
                };
            };
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Sandbox"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/agents/{id}/resume": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Resume an agent */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Resumption"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/agents/activity": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List agent activity */
        get: {
            parameters: {
                query?: {
                    /** @description Only this agent, whatever its status. */
                    agent_id?: string;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    /** @description How many hours of attempts to include. */
                    hours?: number;
                    limit?: number;
                    status?: components["schemas"]["AgentStatus"];
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_AgentActivity"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/agents/heartbeat": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Send a heartbeat */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["Heartbeat"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["HeartbeatAnswer"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/agents/register": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Register an agent */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewAgent"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["RegisteredAgent"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/agents/token": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Exchange a key for a token */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["TokenRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["AgentToken"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/alerts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List alerts */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Alert"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/analytics/forecast": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Forecast service spend */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Forecast"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/analytics/outliers": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List cost anomalies */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Outlier"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/analytics/report": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a cost report */
        get: {
            parameters: {
                query?: {
                    /**
                     * @description For billing users and admins of the installation, for whom it is the default when grouping
                     *     by project.
                     */
                    all_projects?: boolean;
                    /**
                     * @description Any of `project`, `user`, `key`, `model`, `month` and `day`, and either `customer` or one
                     *     `tag:NAME`, separated by commas. Defaults to `project`.
                     * @example project,model
                     */
                    by?: string;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                    /**
                     * @description Only this month, in UTC.
                     * @example 2027-01
                     */
                    month?: string;
                    /** @description The first day, in UTC; from 1970-01-01 to 2999-12-31. */
                    since?: string;
                    /** @description The last day, in UTC; from 1970-01-01 to 2999-12-31. */
                    until?: string;
                    /** @description Return all rows at once. Spending between two pages can move a row from one to the other. */
                    whole?: boolean;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_ReportRow"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/analytics/report/csv": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Export a cost report */
        get: {
            parameters: {
                query?: {
                    /**
                     * @description For billing users and admins of the installation, for whom it is the default when grouping
                     *     by project.
                     */
                    all_projects?: boolean;
                    /** @description Begin with a byte order mark, which Excel needs to read the file as UTF-8. */
                    bom?: boolean;
                    /**
                     * @description Any of `project`, `user`, `key`, `model`, `month` and `day`, and either `customer` or one
                     *     `tag:NAME`, separated by commas. Defaults to `project`.
                     * @example project,model
                     */
                    by?: string;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                    /**
                     * @description Only this month, in UTC.
                     * @example 2027-01
                     */
                    month?: string;
                    /** @description The first day, in UTC; from 1970-01-01 to 2999-12-31. */
                    since?: string;
                    /** @description The last day, in UTC; from 1970-01-01 to 2999-12-31. */
                    until?: string;
                    /** @description Return all rows at once. Spending between two pages can move a row from one to the other. */
                    whole?: boolean;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "text/csv": string;
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/analytics/service-usage": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get service costs */
        get: {
            parameters: {
                query?: {
                    /**
                     * @description One or more of `day`, `service`, `agent`, `workflow`, `kind` and `unit`, separated by
                     *     commas. Defaults to `service`.
                     * @example day,service
                     */
                    by?: string;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                    /** @description The first day, in UTC; from 1970-01-01 to 2999-12-31. */
                    since?: string;
                    /** @description The last day, in UTC; from 1970-01-01 to 2999-12-31. */
                    until?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Usage"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/analytics/service-usage/csv": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Export service costs */
        get: {
            parameters: {
                query?: {
                    /** @description Begin with a byte order mark, which Excel needs to read the file as UTF-8. */
                    bom?: boolean;
                    /**
                     * @description One or more of `day`, `service`, `agent`, `workflow`, `kind` and `unit`, separated by
                     *     commas. Defaults to `service`.
                     * @example day,service
                     */
                    by?: string;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                    /** @description The first day, in UTC; from 1970-01-01 to 2999-12-31. */
                    since?: string;
                    /** @description The last day, in UTC; from 1970-01-01 to 2999-12-31. */
                    until?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "text/csv": string;
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/analytics/task-costs": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get task costs */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                    /** @description The first day, in UTC; from 1970-01-01 to 2999-12-31. */
                    since?: string;
                    /** @description The last day, in UTC; from 1970-01-01 to 2999-12-31. */
                    until?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_KindCosts"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/analytics/waste": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get wasted spend */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                    /** @description The first day, in UTC; from 1970-01-01 to 2999-12-31. */
                    since?: string;
                    /** @description The last day, in UTC; from 1970-01-01 to 2999-12-31. */
                    until?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Waste"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/approval-grants": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List standing grants */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_ApprovalGrant"];
                    };
                };
            };
        };
        put?: never;
        /** Ask for a standing grant */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewGrant"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ApprovalGrant"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/approval-grants/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** End a standing grant */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/approvals": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List approvals */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    status?: components["schemas"]["ApprovalStatus"];
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Approval"];
                    };
                };
            };
        };
        put?: never;
        /** Ask for an approval */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewApproval"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Approval"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/approvals/{id}/decision": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Decide an approval */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["Decision"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Approval"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/approvals/{id}/finish": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Finish an approval */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Approval"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/approvals/{id}/policies": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the policies of an approval request */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ApprovalPolicies"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/approvals/{id}/use": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Use an approval */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["Use"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Approval"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/assignments": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Assign a prompt */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewAssignment"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Assignment"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/assignments/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get an assignment */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Assignment"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/assignments/{id}/actions": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Act on an assignment's pull request */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["AssignmentAction"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["AssignmentActionResult"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/assignments/{id}/messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Continue an assignment */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["AssignmentMessage"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Assignment"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/assignments/{id}/redo": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Redo an assignment */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["RedoRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["RedoResult"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/assignments/{id}/settle": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Settle an assignment's branch */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["BranchOutcome"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Assignment"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/assignments/problems": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Check before assigning */
        get: {
            parameters: {
                query: {
                    /** @description Whether the work is to change `.github/workflows`. */
                    changes_workflows?: boolean;
                    /** @description False for work without a prompt. */
                    needs_model?: boolean;
                    /** @description As `owner/name`. */
                    repository: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["AssignmentProblem"][];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/assignments/waiting": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List waiting pull requests */
        get: {
            parameters: {
                query?: {
                    /** @description From 1 to 1000. Defaults to 1000. */
                    max_rows?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WaitingPullRequests"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/audit": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the audit log */
        get: {
            parameters: {
                query?: {
                    /** @description An `actor` or `actor_name`, or the name of an agent or service account. */
                    actor?: string;
                    /** @description For admins of the installation. By default, only the current project is listed. */
                    all_projects?: boolean;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                    row_id?: string;
                    /** @description The first day, in UTC; from 1970-01-01 to 2999-12-31. */
                    since?: string;
                    table_name?: string;
                    /** @description The last day, in UTC; from 1970-01-01 to 2999-12-31. */
                    until?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_AuditEntry"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/audit/csv": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Export the audit log */
        get: {
            parameters: {
                query?: {
                    /** @description An `actor` or `actor_name`, or the name of an agent or service account. */
                    actor?: string;
                    /** @description For admins of the installation. By default, only the current project is listed. */
                    all_projects?: boolean;
                    /** @description Begin with a byte order mark, which Excel needs to read the file as UTF-8. */
                    bom?: boolean;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                    row_id?: string;
                    /** @description The first day, in UTC; from 1970-01-01 to 2999-12-31. */
                    since?: string;
                    table_name?: string;
                    /** @description The last day, in UTC; from 1970-01-01 to 2999-12-31. */
                    until?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "text/csv": string;
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/billing-users": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List billing users */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["BillingUsers"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/billing-users/{email}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Add a billing user */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    email: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                /** @description Added */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        post?: never;
        /** Remove a billing user */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    email: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                /** @description Removed */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/budgets": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List budgets */
        get: {
            parameters: {
                query?: {
                    /** @description All projects whose budgets you may read. The scope `project` implies it. */
                    all_projects?: boolean;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    /** @description Only the budget of this customer. */
                    customer?: string;
                    limit?: number;
                    scope?: "agent" | "task" | "run" | "user" | "total" | "project" | "key" | "customer";
                    scope_id?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Budget"];
                    };
                };
            };
        };
        put?: never;
        /** Create a budget */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewBudget"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Budget"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/budgets/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Edit a budget */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["BudgetChanges"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Budget"];
                    };
                };
            };
        };
        post?: never;
        /** Delete a budget */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/budgets/defaults": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the limits for each customer and task */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["BudgetDefaults"];
                    };
                };
            };
        };
        /** Change the limits for each customer and task */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["BudgetDefaultChanges"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["BudgetDefaults"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/budgets/member-default": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the default budget per member */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["MemberBudget"];
                    };
                };
            };
        };
        /** Set the default budget per member */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["MemberBudget"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["MemberBudget"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/campaigns": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List campaigns */
        get: {
            parameters: {
                query?: {
                    /** @description From 1 to 1000. Defaults to 1000. */
                    max_rows?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["CampaignList"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/campaigns/{name}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a campaign by name */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Campaign"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/campaigns/{name}/changes": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List a campaign's changes */
        get: {
            parameters: {
                query?: {
                    /**
                     * @description An id from an earlier response with the same `repositories`. The result then has exactly the
                     *     requests that it covered, or is 404 if one of them no longer waits.
                     */
                    group_id?: string;
                    /** @description Names or patterns such as `acme/api-*`, separated by commas. */
                    repositories?: string;
                };
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ChangeGroups"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/campaigns/{name}/close": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Close a campaign */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ClosedCampaign"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/campaigns/{name}/merge-order": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Merge a campaign when ready */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewMergeOrder"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["MergeOrderResult"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/campaigns/{name}/revisions": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Revise a campaign */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewRevision"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Revision"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/charges": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List charges */
        get: {
            parameters: {
                query?: {
                    /** @description Only the corrections of this charge. */
                    corrects?: string;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    /** @description A service's id or name. */
                    service_id?: string;
                    /** @description The first day, in UTC; from 1970-01-01 to 2999-12-31. */
                    since?: string;
                    task_id?: string;
                    /** @description The last day, in UTC; from 1970-01-01 to 2999-12-31. */
                    until?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_LedgerEntry"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/charges/{charge_id}/correct": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Correct a charge */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    charge_id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["CorrectionRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Correction"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/charges/{hold_id}/dispatched": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Mark a hold as dispatched */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    hold_id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["DispatchedRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Dispatched"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/charges/{hold_id}/extend": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Extend a hold */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    hold_id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["ExtendRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["DispatchOutcome"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/charges/{hold_id}/release": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Release a hold */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    hold_id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["ReleaseRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Release"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/charges/{hold_id}/settle": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Settle a hold */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    hold_id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["SettleRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Settlement"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/charges/csv": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Export charges */
        get: {
            parameters: {
                query?: {
                    /** @description Begin with a byte order mark, which Excel needs to read the file as UTF-8. */
                    bom?: boolean;
                    /** @description Only the corrections of this charge. */
                    corrects?: string;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    /** @description A service's id or name. */
                    service_id?: string;
                    /** @description The first day, in UTC; from 1970-01-01 to 2999-12-31. */
                    since?: string;
                    task_id?: string;
                    /** @description The last day, in UTC; from 1970-01-01 to 2999-12-31. */
                    until?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "text/csv": string;
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/config": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Export the configuration */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": Record<string, never>;
                    };
                };
            };
        };
        /** Apply a configuration */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewConfig"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["AppliedConfig"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/config/schema": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the configuration's JSON Schema */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": Record<string, never>;
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/erasures": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List erasures */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Erasure"];
                    };
                };
            };
        };
        put?: never;
        /** Erase data */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewErasure"];
                };
            };
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Erasure"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/erasures/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get an erasure */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Erasure"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/erasures/preview": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Preview an erasure */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewErasure"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ErasurePreview"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/events": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Emit an event */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewEvent"];
                };
            };
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["EmittedEvent"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/files": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Upload an input file */
        post: {
            parameters: {
                query: {
                    /**
                     * @description At most 255 bytes. An input file's name can have 255 characters, and is shortened to fit. Only
                     *     the name of an output file may contain slashes.
                     */
                    name: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/octet-stream": string;
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskFile"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/gateway": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the gateway's address and providers */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["GatewayAddress"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/github/rules": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the rules for repositories */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_GithubRule"];
                    };
                };
            };
        };
        put?: never;
        /** Set a rule for repositories */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewGithubRule"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["GithubRule"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/github/rules/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Delete a rule for repositories */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/group-roles": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List group mappings */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["GroupRoles"];
                    };
                };
            };
        };
        /** Map a group to a role */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["GroupRole"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["GroupRole"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/health": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get component health */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["SystemHealth"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/ids/{short_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Look up a short id */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @example 9f3a61c2 */
                    short_id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ShortIdMatches"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/inbox": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the inbox */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    /** @description Only items of this kind. */
                    kind?: "approval" | "task" | "run" | "schedule" | "stop" | "starved" | "stuck" | "question";
                    limit?: number;
                    /** @description List your snoozed items instead. */
                    snoozed?: boolean;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_InboxItem"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/inbox/{id}/snooze": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Snooze an inbox item */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["Snooze"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Snoozed"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/integrations/github/pr-feedback": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Post to a pull request */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["PullRequestFeedback"];
                };
            };
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["FeedbackTaken"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/issues": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List issues */
        get: {
            parameters: {
                query?: {
                    /** @description The `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    /** @description As `owner/name`. */
                    repository?: string;
                    /** @description Also list assignments, which have no `number`. */
                    with_assignments?: boolean;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_ListedIssue"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/issues/totals": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the totals of issues */
        get: {
            parameters: {
                query?: {
                    /** @description Count each assignment's conversation as an issue. */
                    with_assignments?: boolean;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["IssueTotals"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/keys": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List gateway keys */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    /** @description Only your personal keys. */
                    own?: boolean;
                    /** @description Include revoked keys. */
                    revoked?: boolean;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_GatewayKey"];
                    };
                };
            };
        };
        put?: never;
        /** Create a gateway key */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewGatewayKey"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["IssuedGatewayKey"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/keys/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Change a gateway key */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["GatewayKeyChanges"];
                };
            };
            responses: {
                /** @description Changed */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        post?: never;
        /** Revoke a gateway key */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                /** @description Revoked */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/keys/{id}/rotate": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Rotate a gateway key */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["GatewayKeyRotation"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["IssuedGatewayKey"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/keys/allowance": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get your spending and remaining budget */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Allowance"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/keys/allowance/requests": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Ask for a higher budget */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["AllowanceRequest"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["RequestedAllowance"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/keys/policy": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Set whether the prompts of personal keys are stored */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["GatewayKeyPolicy"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["GatewayKeyPolicy"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/knowledge": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List documents */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    /** @description Only the document with this source. */
                    source?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_KnowledgeDocument"];
                    };
                };
            };
        };
        put?: never;
        /** Add a document */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewKnowledge"];
                };
            };
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["KnowledgeText"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/knowledge/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a document */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["KnowledgeText"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        /** Delete a document */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/knowledge/search": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Search */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["KnowledgeSearch"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["FoundKnowledge"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/marketplace": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Search the marketplace */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    /** @description Words that must all occur in the name, description or tags. */
                    q?: string;
                    /** @description Default: by name. */
                    sort?: "name" | "use";
                    tag?: string;
                    type?: components["schemas"]["ItemType"];
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Item"];
                    };
                };
            };
        };
        put?: never;
        /** Publish a version */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewItem"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WholeItem"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/marketplace/{owner}/{name}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the versions of an item */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path: {
                    name: string;
                    owner: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Item"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/marketplace/{owner}/{name}/{version}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a version */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                    owner: string;
                    version: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WholeItem"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/marketplace/{owner}/{name}/{version}/card": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get an agent as an A2A card */
        get: {
            parameters: {
                query: {
                    /** @example https://agents.example.com/review */
                    url: string;
                };
                header?: never;
                path: {
                    name: string;
                    owner: string;
                    version: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": unknown;
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/marketplace/{owner}/{name}/{version}/install": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Install a version */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                    owner: string;
                    version: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["Installation"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Installed"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/marketplace/{owner}/{name}/{version}/status": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Set a version's status */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                    owner: string;
                    version: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewItemStatus"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WholeItem"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/marketplace/{owner}/{name}/{version}/yank": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Yank a version */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                    owner: string;
                    version: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["Yank"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WholeItem"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/me": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the current caller */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Me"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/me/budgets": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the budgets that apply to me */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["RemainingBudgets"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/me/slack-link": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Link my Slack account */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["LinkCode"];
                    };
                };
            };
        };
        /** Unlink my Slack account */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/me/telegram-link": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Link me to Telegram */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["LinkCode"];
                    };
                };
            };
        };
        /** End my link to Telegram */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/me/views": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List my views */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["SavedViews"];
                    };
                };
            };
        };
        put?: never;
        /** Save a view */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewView"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["SavedView"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/me/views/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Delete a view */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/model-calls": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List model calls */
        get: {
            parameters: {
                query?: {
                    agent_id?: string;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    customer?: string;
                    /** @description The id of a gateway key. */
                    key_id?: string;
                    limit?: number;
                    outcome?: "running" | "succeeded" | "provider_error" | "interrupted" | "disconnected" | "lost" | "refused";
                    /** @description The email address or id of the user whose personal key made the call. */
                    owner?: string;
                    /** @description The id or name of the model that was used. */
                    service_id?: string;
                    /** @description Begun at this time or later. */
                    since?: components["schemas"]["Timestamp"];
                    /** @description A tag, as `NAME=VALUE`. */
                    tag?: string;
                    task_id?: string;
                    /**
                     * @description A word or phrase in the error, or in a request or response that you may read. The search
                     *     can stop early: see `search` in the response.
                     */
                    text?: string;
                    /** @description Begun before this time. */
                    until?: components["schemas"]["Timestamp"];
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_ModelCall"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/model-calls/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a model call */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ModelCallDetail"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/model-catalog": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Search the price catalog */
        get: {
            parameters: {
                query?: {
                    limit?: number;
                    /** @description A part of the model's name. */
                    search?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Catalog"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/model-deployments": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the deployments of all models */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_ModelDeployment"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/model-deployments/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Remove a deployment */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/model-prices": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Update the prices of models */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["PriceUpdate"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["PriceChanges"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/models": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List models */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Model"];
                    };
                };
            };
        };
        put?: never;
        /** Add or change a model */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewModel"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Model"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/models/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Remove a model */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The model's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/models/{id}/deployments": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Add or change a deployment */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The model's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewModelDeployment"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ModelDeployment"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/models/{id}/test": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Test a model */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The model's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ModelTest"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/outbox": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List outbox messages */
        get: {
            parameters: {
                query?: {
                    /** @description Only dead letters. */
                    buried?: boolean;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                    topic?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_OutboxRow"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/outbox/purge": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Delete dead letters */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["BuriedRows"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["HandledRows"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/outbox/replay": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Replay dead letters */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["BuriedRows"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["HandledRows"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/overview": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the overview */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Overview"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/policies": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List policies */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Policies"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/policies/{name}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Set a policy */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["PolicyDefinition"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Policy"];
                    };
                };
            };
        };
        post?: never;
        /** Delete a policy */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                /** @description Deleted */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/policies/{name}/reset": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Reset counts of a total */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["PolicyReset"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["PolicyResetOutcome"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/policy-facts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the facts of a recent call */
        get: {
            parameters: {
                query: {
                    /** @description A pattern, as in a policy's `tools`. */
                    tool: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["PolicyFacts"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/policy-tests": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Test policies on recorded calls */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewPolicyTest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["PolicyTest"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/policy-tests/{id}/continue": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Continue a test of policies */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["PolicyTest"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/policy-totals": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the counts of totals */
        get: {
            parameters: {
                query?: {
                    /** @description The most counts to list for each policy. */
                    limit?: number;
                    /** @description A value of `per`. Requires the right to read prompts. */
                    per?: string;
                    /** @description A policy's name. */
                    policy?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["PolicyCounts"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/policy-warnings": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List warnings about policies */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["PolicyWarnings"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/projects": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List your projects */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Projects"];
                    };
                };
            };
        };
        put?: never;
        /** Create a project */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewProject"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Project"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/projects/{name}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a project */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Project"];
                    };
                };
            };
        };
        /** Change, rename, archive or restore a project */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["ProjectChanges"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Project"];
                    };
                };
            };
        };
        post?: never;
        /** Delete an empty project */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                /** @description Deleted */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/projects/{name}/members": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List a project's members */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ProjectMembers"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/projects/{name}/members/{email}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Add a member, or change their role */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    email: string;
                    name: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["MemberRole"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["AddedMember"];
                    };
                };
            };
        };
        post?: never;
        /** Remove a member */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    email: string;
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                /** @description Removed */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/proposals/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a proposal */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Proposal"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /** Edit a proposal's texts */
        patch: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["ProposalEdit"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Proposal"];
                    };
                };
            };
        };
        trace?: never;
    };
    "/api/rate-limits": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List rate limits and their usage */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["RateLimits"];
                    };
                };
            };
        };
        /** Set or remove rate limits */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewRateLimit"];
                };
            };
            responses: {
                /** @description Saved */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/repositories": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List repositories */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Repositories"];
                    };
                };
            };
        };
        put?: never;
        /** Add a folder or a remote */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewRepository"];
                };
            };
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["RepositoryName"];
                    };
                };
            };
        };
        /** Remove a folder or a remote */
        delete: {
            parameters: {
                query: {
                    /** @description `owner/name` */
                    name: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                /** @description Removed. */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/repositories/at": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Find the repository at a location */
        get: {
            parameters: {
                query: {
                    /** @description An absolute path, or an HTTPS or SSH URL without a password. */
                    location: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["RepositoryName"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/repositories/match": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Match repositories */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["RepositorySelection"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["RepositoryMatches"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/retention": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the project's retention periods */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Retention"];
                    };
                };
            };
        };
        /** Set the project's retention periods */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["Retention"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Retention"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/sandboxes": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List sandboxes */
        get: {
            parameters: {
                query?: {
                    agent_id?: string;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    /** @description Filter by whether a sandbox has not ended yet. */
                    live?: boolean;
                    status?: components["schemas"]["SandboxStatus"];
                    task_id?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Sandbox"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/sandboxes/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a sandbox */
        get: {
            parameters: {
                query?: {
                    /** @description Wait up to this long for it to run or end. 0 returns immediately. */
                    wait_seconds?: number;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Sandbox"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        /** End a sandbox */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["SandboxEnd"];
                };
            };
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Sandbox"];
                    };
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/sandboxes/{id}/exec": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Run a command in a sandbox */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["SandboxCommand"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["CommandOutcome"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/sandboxes/{id}/extend": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Extend a sandbox */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["SandboxExtension"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Sandbox"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/sandboxes/{id}/files": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Read files of a sandbox */
        get: {
            parameters: {
                query: {
                    /** @description An absolute path. */
                    path: string;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/x-tar": components["schemas"]["Archive"];
                    };
                };
            };
        };
        /** Write files into a sandbox */
        put: {
            parameters: {
                query: {
                    /** @description An absolute path. */
                    path: string;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/x-tar": components["schemas"]["Archive"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WrittenFiles"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/sandboxes/{id}/logs": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Read the log of a sandbox */
        get: {
            parameters: {
                query?: {
                    /** @description Follow the log until the sandbox ends. */
                    follow?: boolean;
                    /** @description Start this many lines from the end. */
                    tail_lines?: number;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "text/plain": string;
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/sandboxes/token": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Exchange a sandbox's token */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["SandboxTokenRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["SandboxToken"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/schedules": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List schedules */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Schedule"];
                    };
                };
            };
        };
        put?: never;
        /** Create a schedule */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewSchedule"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Schedule"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/schedules/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Show a schedule */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Schedule"];
                    };
                };
            };
        };
        /** Edit a schedule */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["ScheduleChanges"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Schedule"];
                    };
                };
            };
        };
        post?: never;
        /** Delete a schedule */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/schedules/{id}/next": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Preview the next starts of a schedule */
        get: {
            parameters: {
                query?: {
                    n?: number;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["NextStarts"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/schedules/{id}/starts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the starts of a schedule */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Start"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/schedules/preview": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Preview a cron expression */
        get: {
            parameters: {
                query: {
                    /**
                     * @description A cron expression, as in a schedule.
                     * @example 0 8 * * mon-fri
                     */
                    cron: string;
                    n?: number;
                    /**
                     * @description UTC when left out.
                     * @example Europe/Berlin
                     */
                    time_zone?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["NextStarts"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/service-accounts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List service accounts */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_ServiceAccount"];
                    };
                };
            };
        };
        put?: never;
        /** Create a service account */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewServiceAccount"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["CreatedServiceAccount"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/service-accounts/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Delete a service account */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/service-accounts/{id}/adopt": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Adopt a service account */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/service-accounts/{id}/keys": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Create another key */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewKey"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["IssuedKey"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/service-accounts/{id}/keys/{key_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Revoke a key */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                    key_id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List services */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Service"];
                    };
                };
            };
        };
        put?: never;
        /** Create a service */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewService"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Service"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Show a service */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ServiceStatus"];
                    };
                };
            };
        };
        /** Edit a service */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["ServiceChanges"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Service"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services/{id}/charges": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Charge a service */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewCharge"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ChargeOutcome"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services/{id}/defer": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Defer a service */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["Deferral"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Service"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services/{id}/increase-budget": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Increase a service's budget */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["BudgetIncrease"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Service"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services/{id}/pause": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Pause a service */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewPause"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Stop"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services/{id}/prices": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List a service's prices */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_ServicePrice"];
                    };
                };
            };
        };
        put?: never;
        /** Set a price */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewServicePrice"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ServicePrice"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services/{id}/prices/{price_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Correct a price */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                    price_id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["PriceCorrection"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ServicePrice"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services/{id}/prices/{price_id}/end": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** End a price */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                    price_id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["PriceEnd"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ServicePrice"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services/{id}/resume": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Resume a service */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Resumption"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services/{id}/sharing": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Share a service */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    /** @description The service's id or name */
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["Sharing"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Service"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/services/status": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List services with their budgets */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_ServiceStatus"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/settings": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List settings */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Setting"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/settings/{key}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a setting */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    key: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Setting"];
                    };
                };
            };
        };
        /** Change a setting */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    key: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["SettingValue"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Setting"];
                    };
                };
            };
        };
        post?: never;
        /** Reset a setting */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    key: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Setting"];
                    };
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/slack": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Show how Slack is set up */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["SlackStatus"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/slack/channel": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Set the project's Slack channel */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["SlackChannel"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["SlackStatus"];
                    };
                };
            };
        };
        post?: never;
        /** Remove the project's Slack channel */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/steps": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Save steps that were not begun */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["FinishedSteps"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["SavedSteps"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/stop": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List stops and pauses */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Stops"];
                    };
                };
            };
        };
        put?: never;
        /** Stop everything */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewStop"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Stop"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/stop/release": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Resume everything */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Resumption"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/streams": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Write to output streams */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["StreamWrites"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["StreamResults"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List tasks */
        get: {
            parameters: {
                query?: {
                    agent_id?: string;
                    conversation?: string;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    customer?: string;
                    /**
                     * @description The event that must have occurred in the range: `created` (the default), `finished` or
                     *     `charged`.
                     */
                    event?: string;
                    /** @description Filter by whether a task is flagged as a cost anomaly. */
                    flagged?: boolean;
                    limit?: number;
                    priority?: components["schemas"]["TaskPriority"];
                    /** @description Words in the title. */
                    q?: string;
                    /** @description Start of a time range, inclusive. See `event`. */
                    since?: components["schemas"]["Timestamp"];
                    status?: components["schemas"]["TaskStatus"];
                    /**
                     * @description A word or phrase in the title, description, payload, result or last error. The search can
                     *     stop early: see `search` in the response.
                     */
                    text?: string;
                    /** @description Filter by whether a task comes from untrusted input. */
                    trust?: components["schemas"]["Trust"];
                    /** @description End of a time range, exclusive. */
                    until?: components["schemas"]["Timestamp"];
                    workflow_run_id?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Task"];
                    };
                };
            };
        };
        put?: never;
        /** Create a task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewTask"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Task"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a task */
        get: {
            parameters: {
                query?: {
                    /** @description Respond when the task has ended, or after this many seconds. */
                    wait_seconds?: number;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Task"];
                    };
                };
            };
        };
        /** Edit a task */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["TaskChanges"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Task"];
                    };
                };
            };
        };
        post?: never;
        /** Delete a task */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/access-token": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Create an access token */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewAccessToken"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskAccessToken"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/acknowledge": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Acknowledge a failed task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/activity": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Read a task's activity */
        get: {
            parameters: {
                query?: {
                    /** @description The `call_id` of the last item that you have. */
                    after?: string;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskActivity"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/cancel": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Cancel a task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["TaskCancellation"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Task"];
                    };
                };
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/checkout": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Get a task's checkout */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["CheckoutRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Checkout"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/children": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List a task's children */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Task"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/costs": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a task's cost */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskCosts"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/decline": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Decline a task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["TaskRefusal"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskStanding"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/events": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a task's history */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskHistory"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/extend-lease": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Extend a lease */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["LeaseExtension"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Lease"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/files": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List a task's files */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskFiles"];
                    };
                };
            };
        };
        put?: never;
        /** Upload an output file */
        post: {
            parameters: {
                query: {
                    /**
                     * @description At most 255 bytes. An input file's name can have 255 characters, and is shortened to fit. Only
                     *     the name of an output file may contain slashes.
                     */
                    name: string;
                };
                header: {
                    "X-Lease-Token": string;
                };
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/octet-stream": string;
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskFile"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/files/{file_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Download a file */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    file_id: string;
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/octet-stream": string;
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/fork": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Fork a task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["TaskFork"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Task"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/free-slot": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Report that work has stopped */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["LostLease"];
                };
            };
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/gateway": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Get a task's access to the gateway */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["GatewayTokenRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["GatewayAccess"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/goal": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Report a goal's run on the base */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["GoalReport"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["GoalOnBase"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/history": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Read a conversation's history */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["TurnsRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Turns"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/issue": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a task's issue */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Issue"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/issue/texts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a turn's texts */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TurnTexts"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/logs": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Read a task's log */
        get: {
            parameters: {
                query?: {
                    /** @description Only lines with a greater `seq`. */
                    after?: number;
                    limit?: number;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskLog"];
                    };
                };
            };
        };
        put?: never;
        /** Append to a task's log */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewLogLines"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["AppendedLogLines"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/lost-state": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Report lost files */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["LostState"];
                };
            };
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List a task's deliveries */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskMessages"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/model-history": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Read the history for a prompt */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["ModelHistoryRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ModelHistory"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/output": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a task's output */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskOutput"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/outside": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a task's restrictions on external actions */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["OutsideActs"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/pause": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Pause a task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewPause"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Stop"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/proposal": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Propose a change */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewProposal"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["StoredProposal"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/pull-request": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a task's pull request */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["PullRequest"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/questions": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Ask a question */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewQuestion"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Wait"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/questions/{question_id}/answer": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Answer a question */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                    question_id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["QuestionAnswer"];
                };
            };
            responses: {
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/record": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Export a task's record */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": Record<string, never>;
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/recorded-steps": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Read the steps to replay */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["RecordedStepsRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["RecordedSteps"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/release": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Requeue a task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["TaskRelease"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskStanding"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/replay": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Run a task again */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["Replay"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Task"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/report-failure": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Report a failed attempt */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["FailureReport"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskStanding"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/resume": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Resume a task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Resumption"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/retry": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Retry a task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Task"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/start": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Start a task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ClaimedTask"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/status": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Finish a task */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["StatusChange"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskStanding"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/step-names": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Use unique names for steps */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["StepNames"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["StepNaming"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/steps": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List a task's steps */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Step"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/steps/{key}/begin": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Begin a step */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                    key: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["StepBegin"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["StepPermit"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/steps/{key}/complete": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Complete a step */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                    key: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["StepCompletion"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["SavedStep"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/steps/{key}/confirm": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Confirm a step */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                    key: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["StepConfirmation"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Step"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/steps/{key}/fail": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Report a failed step */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                    key: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["StepFailure"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["StepStanding"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/stream": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Follow a task's output */
        get: {
            parameters: {
                query?: never;
                header?: {
                    "Last-Event-ID"?: string | null;
                };
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "text/event-stream": components["schemas"]["StreamEvent"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/timeline": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a task's timeline */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Timeline"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/token": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Get a token for a whole attempt */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["TaskTokenRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskToken"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/tool-calls": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Begin a tool call */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewToolCall"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ToolCallPermit"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/tool-calls/{call_id}/finish": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Finish a tool call */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    call_id: string;
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["ToolCallEnd"];
                };
            };
            responses: {
                /** @description Saved */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/tool-calls/{call_id}/yield": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Allow a wait inside a tool call */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    call_id: string;
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["ToolCallYield"];
                };
            };
            responses: {
                /** @description Allowed */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/transcripts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Read the transcripts of earlier turns */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["TurnsRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Transcripts"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/trust": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Trust a task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["TrustReason"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Task"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/unflag": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Unflag a task */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["UnflagReason"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Task"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/wait": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Wait for an event, a time or child tasks */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewWait"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Wait"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/why": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Explain why a task has not finished */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Why"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/workspace-archives/{file_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Download a workspace's archive */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    file_id: string;
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/octet-stream": string;
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/workspaces": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List a task's workspaces */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Workspaces"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/workspaces/{name}/archives": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Upload a workspace's archive */
        post: {
            parameters: {
                query?: never;
                header: {
                    "X-Lease-Token": string;
                };
                path: {
                    id: string;
                    name: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/octet-stream": string;
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WorkspaceArchive"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/workspaces/{name}/changes": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Save a workspace */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                    name: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["WorkspaceSave"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WorkspaceRoom"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/{id}/workspaces/{name}/open": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Open a workspace */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                    name: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["WorkspaceOpening"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["OpenWorkspace"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/bulk": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Change many tasks */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["BulkChange"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["BulkOutcomes"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/claim": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Claim tasks */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["ClaimRequest"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ClaimedTasks"];
                    };
                };
                /** @description No task is available */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/complete": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Complete several tasks */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["TaskCompletions"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["CompletionOutcomes"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/counts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Count tasks by status */
        get: {
            parameters: {
                query?: {
                    agent_id?: string;
                    /** @description Filter by whether a task is flagged as a cost anomaly. */
                    flagged?: boolean;
                    priority?: components["schemas"]["TaskPriority"];
                    /** @description Filter by whether a task comes from untrusted input. */
                    trust?: components["schemas"]["Trust"];
                    workflow_run_id?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["TaskCounts"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tasks/dispatch": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Reserve money before a call */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["Dispatch"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["DispatchOutcome"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tool-activity": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the activity of tools */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ToolActivities"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tool-callbacks/{name}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Return from an authorization server */
        get: {
            parameters: {
                query: {
                    code?: string;
                    error?: string;
                    iss?: string;
                    state: string;
                };
                header?: never;
                path: {
                    /** @description The server's name */
                    name: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: never;
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tool-calls": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List tool calls */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    task_id?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_ToolCall"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tool-calls/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a tool call */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ToolCall"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tool-connections": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List connections */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    customer?: string;
                    limit?: number;
                    /** @description Only yours and the shared ones. */
                    own?: boolean;
                    server?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_ToolConnection"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tool-connections/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Disconnect an account */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                /** @description Disconnected */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tool-connections/authorize": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Start connecting an account */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewToolAuthorization"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ToolConsentPage"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tool-connections/confirm": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Finish connecting an account */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["ToolConsent"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ConnectedTool"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tool-rules": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Set a tool rule */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewToolRule"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ToolRule"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tool-rules/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Delete a tool rule */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                /** @description Deleted */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/tools": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List tool servers, tools and rules */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["ToolCatalog"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/transcripts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List a conversation's transcripts */
        get: {
            parameters: {
                query: {
                    conversation: string;
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    /** @description If set, no turns are returned for a conversation that belongs to another customer. */
                    customer?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Transcripts"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/users": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List users */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    /** @description Also return each user's `projects`. */
                    with_projects?: boolean;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Person"];
                    };
                };
            };
        };
        put?: never;
        /** Invite a user */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["Invitation"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["InvitedPerson"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/users/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a user */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Person"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        /** Remove a user */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["GivenKeys"];
                    };
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/users/{id}/role": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a user's role */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["PersonRole"];
                    };
                };
            };
        };
        /** Change a user's role */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["PersonRole"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["GivenKeys"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/users/{id}/suspension": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Suspend a user */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["GivenKeys"];
                    };
                };
            };
        };
        post?: never;
        /** End a user's suspension */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                /** @description Not suspended */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/users/keys-to-rotate": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List keys to rotate */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["KeysToRotate"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/webhook-endpoints": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List webhook endpoints */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WebhookEndpoints"];
                    };
                };
            };
        };
        put?: never;
        /** Add a webhook endpoint */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewWebhookEndpoint"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WebhookEndpoint"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/webhook-endpoints/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a webhook endpoint */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WebhookEndpoint"];
                    };
                };
            };
        };
        /** Change, enable or disable a webhook endpoint */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["WebhookEndpointChanges"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WebhookEndpoint"];
                    };
                };
            };
        };
        post?: never;
        /** Delete a webhook endpoint */
        delete: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                /** @description Deleted */
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/webhook-endpoints/{id}/messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List an endpoint's messages and their deliveries */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    /** @description Only pending and failed messages. */
                    undelivered?: boolean;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_WebhookMessage"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/webhook-endpoints/{id}/rotate": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Rotate a signing secret */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WebhookEndpoint"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/webhook-endpoints/{id}/test": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Send a test event */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WebhookMessage"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/webhook-messages/{id}/resend": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Resend a webhook message */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["WebhookMessage"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/webhooks/deliveries": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List webhook deliveries */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_WebhookDelivery"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/webhooks/deliveries/{delivery_id}/redelivery": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Request a redelivery */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    delivery_id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Redelivery"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/webhooks/github": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Receive a GitHub delivery */
        post: {
            parameters: {
                query?: never;
                header: {
                    "X-GitHub-Delivery": string;
                    "X-GitHub-Event": string;
                    "X-Hub-Signature-256": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": Record<string, never>;
                    "application/x-www-form-urlencoded": components["schemas"]["DeliveryForm"];
                };
            };
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["DeliveryOutcome"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflow-runs": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List runs */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    status?: components["schemas"]["RunStatus"];
                    workflow_id?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Run"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflow-runs/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a run */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["RunDetail"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflow-runs/{id}/campaign": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a run's campaign */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Campaign"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflow-runs/{id}/cancel": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Cancel a run */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["Cancellation"];
                };
            };
            responses: {
                202: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Run"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflow-runs/{id}/fork": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Fork a run */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["Fork"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Run"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflow-runs/{id}/pause": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Pause a run */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewPause"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Stop"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflow-runs/{id}/resume": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Resume a run */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Resumption"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflow-runs/{id}/retry": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Retry a run from where it failed */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Run"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflows": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List workflows */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: string;
                    limit?: number;
                    /** @description Only versions of the workflow with this name. */
                    name?: string;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Workflow"];
                    };
                };
            };
        };
        put?: never;
        /** Create a workflow */
        post: {
            parameters: {
                query?: {
                    /** @description The id of the version that was edited. */
                    based_on?: string;
                    /** @description Only validate the definition: nothing is stored, and the status is 204. */
                    dry_run?: boolean;
                    /**
                     * @description If false, a name that is taken is refused with 409, unless `based_on` is its newest version.
                     *     Default: true.
                     */
                    overwrite?: boolean;
                };
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["NewWorkflow"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Workflow"];
                    };
                };
                204: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflows/{id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a workflow */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Workflow"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflows/{id}/activation": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Activate or deactivate a workflow */
        put: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": components["schemas"]["WorkflowActivation"];
                };
            };
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Workflow"];
                    };
                };
            };
        };
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflows/{id}/templates": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List a workflow's task templates */
        get: {
            parameters: {
                query?: {
                    /** @description `next_cursor` of the previous page. */
                    cursor?: number;
                    limit?: number;
                };
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Page_Template"];
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflows/{id}/trigger": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Start a run */
        post: {
            parameters: {
                query?: never;
                header?: never;
                path: {
                    id: string;
                };
                cookie?: never;
            };
            requestBody?: {
                content: {
                    "application/json": components["schemas"]["NewRun"];
                };
            };
            responses: {
                201: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": components["schemas"]["Run"];
                    };
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/api/workflows/schema": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the JSON Schema of workflows */
        get: {
            parameters: {
                query?: never;
                header?: never;
                path?: never;
                cookie?: never;
            };
            requestBody?: never;
            responses: {
                200: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content: {
                        "application/json": Record<string, never>;
                    };
                };
            };
        };
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
}
export interface webhooks {
    "alert.*": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** An alert was raised. The type ends in its kind, and the data includes its payload */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            kind: string;
                            message: string;
                            project: string;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "approval.approved": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** An approval was requested, was decided or expired */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            amount_usd: null | number;
                            approval_id: string;
                            decided_by: string[];
                            decision: null | string;
                            expires_at: null | string;
                            message: string;
                            note: null | string;
                            project: string;
                            status: string;
                            subject: string;
                            summary: null | string;
                            task_id: null | string;
                            title: null | string;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "approval.expired": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** An approval was requested, was decided or expired */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            amount_usd: null | number;
                            approval_id: string;
                            decided_by: string[];
                            decision: null | string;
                            expires_at: null | string;
                            message: string;
                            note: null | string;
                            project: string;
                            status: string;
                            subject: string;
                            summary: null | string;
                            task_id: null | string;
                            title: null | string;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "approval.rejected": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** An approval was requested, was decided or expired */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            amount_usd: null | number;
                            approval_id: string;
                            decided_by: string[];
                            decision: null | string;
                            expires_at: null | string;
                            message: string;
                            note: null | string;
                            project: string;
                            status: string;
                            subject: string;
                            summary: null | string;
                            task_id: null | string;
                            title: null | string;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "approval.requested": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** An approval was requested, was decided or expired */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            amount_usd: null | number;
                            approval_id: string;
                            decided_by: string[];
                            decision: null | string;
                            expires_at: null | string;
                            message: string;
                            note: null | string;
                            project: string;
                            status: string;
                            subject: string;
                            summary: null | string;
                            task_id: null | string;
                            title: null | string;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "budget.threshold": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Spending crossed a threshold of a budget, or a service ran out of budget */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            /** Format: double */
                            budget_usd: number;
                            message: string;
                            project: string;
                            scope: string;
                            scope_id: null | string;
                            /** Format: double */
                            spent_usd: number;
                            threshold_percent: null | number;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "run.cancelled": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** A workflow run ended */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            is_fork: boolean;
                            message: string;
                            project: string;
                            reason: null | string;
                            run_id: string;
                            status: string;
                            url: string;
                            workflow: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "run.completed": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** A workflow run ended */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            is_fork: boolean;
                            message: string;
                            project: string;
                            reason: null | string;
                            run_id: string;
                            status: string;
                            url: string;
                            workflow: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "run.failed": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** A workflow run ended */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            is_fork: boolean;
                            message: string;
                            project: string;
                            reason: null | string;
                            run_id: string;
                            status: string;
                            url: string;
                            workflow: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "task.cancelled": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** A task reached a final status */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            agent: null | string;
                            /** Format: double */
                            attempt: number;
                            error: null | string;
                            is_fork: boolean;
                            message: string;
                            parent_task_id: null | string;
                            project: string;
                            run_id: null | string;
                            status: string;
                            task_id: string;
                            title: string;
                            trust: string;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "task.done": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** A task reached a final status */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            agent: null | string;
                            /** Format: double */
                            attempt: number;
                            error: null | string;
                            is_fork: boolean;
                            message: string;
                            parent_task_id: null | string;
                            project: string;
                            run_id: null | string;
                            status: string;
                            task_id: string;
                            title: string;
                            trust: string;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "task.failed": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** A task reached a final status */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            agent: null | string;
                            /** Format: double */
                            attempt: number;
                            error: null | string;
                            is_fork: boolean;
                            message: string;
                            parent_task_id: null | string;
                            project: string;
                            run_id: null | string;
                            status: string;
                            task_id: string;
                            title: string;
                            trust: string;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "task.skipped": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** A task reached a final status */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            agent: null | string;
                            /** Format: double */
                            attempt: number;
                            error: null | string;
                            is_fork: boolean;
                            message: string;
                            parent_task_id: null | string;
                            project: string;
                            run_id: null | string;
                            status: string;
                            task_id: string;
                            title: string;
                            trust: string;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "tool.denied": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** A policy denied a tool call */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            agent: null | string;
                            message: string;
                            policies: string[];
                            project: string;
                            task_id: null | string;
                            title: null | string;
                            tool: string;
                            tool_call_id: string;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "webhook.test": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** An admin sent a test */
        post: {
            parameters: {
                query?: never;
                header: {
                    /** @description The same for each delivery of a message */
                    "webhook-id": string;
                    /** @description Signatures, as Standard Webhooks defines them */
                    "webhook-signature": string;
                    /** @description The time of this delivery, in Unix seconds */
                    "webhook-timestamp": string;
                };
                path?: never;
                cookie?: never;
            };
            requestBody: {
                content: {
                    "application/json": {
                        data: {
                            message: string;
                            project: string;
                            url: string;
                        };
                        timestamp: string;
                        type: string;
                    };
                };
            };
            responses: {
                /** @description Delivered */
                "2XX": {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Disables the endpoint */
                410: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
                /** @description Retried for three days */
                default: {
                    headers: {
                        [name: string]: unknown;
                    };
                    content?: never;
                };
            };
        };
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
}
export interface components {
    schemas: {
        /** @description A key's metadata. */
        AccountKey: {
            created_at: components["schemas"]["Timestamp"];
            expires_at: components["schemas"]["Timestamp"] | null;
            /** @description The id with which to revoke the key. */
            key_id: string;
        };
        /** @description Bytes in readable form: a string for text, otherwise an object with the bytes in base64. */
        Action: components["schemas"]["Written"];
        /** @description Whether an action is allowed. */
        ActionDecision: {
            /** @description Whether it fits the state, so that a page offers it. It may still be refused. */
            is_offered: boolean;
            /** @description Why it is refused. Null if it is allowed. */
            refusal: string | null;
        };
        /**
         * @description The kind of action that needs approval during a task.
         * @enum {string}
         */
        ActionKind: "sandbox" | "publish" | "command";
        /** @description Whether an agent may work. */
        Activation: {
            /** @description False releases the agent's tasks and refuses its claims. */
            active: boolean;
        };
        /** @description A prompt, a message, a command or a result. */
        ActivityEntry: {
            /** @description A command and its result have the same key. Commands with equal keys are answered in order. */
            key: string | null;
            kind: components["schemas"]["ActivityKind"];
            /** @description For a command: its command line, or else its arguments. */
            text: string;
            /** @description A command's tool. */
            tool: string | null;
            /** @description The middle of `text` is left out. The model call has all of it. */
            truncated: boolean;
        };
        /**
         * @description A `prompt` is a text for the model, and a `message` is one from it. A `command` is any tool call
         *     that it asked for.
         * @enum {string}
         */
        ActivityKind: "prompt" | "message" | "command" | "result";
        /** @description The result of adding a member. */
        AddedMember: {
            email: string;
            invited_until: components["schemas"]["Timestamp"] | null;
            /** @description Whether the invitation is sent by email. */
            is_mailed: boolean;
            /** @description No confirmed account has the address yet. The role begins when one does. */
            is_pending: boolean;
            role: components["schemas"]["AppRole"];
        };
        /** @description A program that claims and runs tasks. */
        Agent: {
            /**
             * Format: int32
             * @description As of the last heartbeat.
             */
            active_task_count: number;
            capabilities: string[];
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            created_by: string | null;
            /** @description The status that the agent last reported. */
            detail: unknown;
            /** Format: uuid */
            id: string;
            last_heartbeat_at: components["schemas"]["Timestamp"] | null;
            name: string;
            status: components["schemas"]["AgentStatus"];
            version: string | null;
        };
        /** @description An agent's recent activity. */
        AgentActivity: {
            /**
             * Format: int32
             * @description How many tasks it is running now.
             */
            active_task_count: number;
            /** @description The latest 50 attempts at those tasks in the requested period, in order. */
            attempts: components["schemas"]["AgentAttempt"][];
            /**
             * Format: int32
             * @description How many of the agent's last 100 tasks are done.
             */
            done: number;
            /**
             * Format: int32
             * @description How many of them failed permanently.
             */
            failed: number;
            /** Format: uuid */
            id: string;
            /** @description Whether this agent is paused individually. */
            is_paused: boolean;
            last_heartbeat_at?: components["schemas"]["Timestamp"] | null;
            name: string;
            /** @description Since 0:00 UTC. */
            spent_today_usd: components["schemas"]["Usd"];
            status: components["schemas"]["AgentStatus"];
        };
        /** @description One attempt of an agent at a task. */
        AgentAttempt: {
            /** Format: int32 */
            attempt: number;
            began_at: components["schemas"]["Timestamp"];
            ended_at: components["schemas"]["Timestamp"] | null;
            outcome: components["schemas"]["TaskStatus"] | null;
            /** Format: uuid */
            task_id: string;
            title: string;
        };
        /** @description How many agents have a status. */
        AgentCount: {
            /**
             * Format: int64
             * @description Their running tasks, as of their last heartbeats.
             */
            active_tasks: number;
            /** Format: int64 */
            agents: number;
            status: components["schemas"]["AgentStatus"];
        };
        /** @description An agent with the metadata of its keys. */
        AgentDetail: components["schemas"]["Agent"] & {
            /** @description Active keys. */
            keys: components["schemas"]["AccountKey"][];
        };
        /**
         * @description The status of an agent.
         * @enum {string}
         */
        AgentStatus: "IDLE" | "BUSY" | "OFFLINE" | "DEACTIVATED";
        /** @description Tells an agent which work not to start, and to interrupt as soon as it can. */
        AgentStop: {
            reason: string | null;
            scope: components["schemas"]["StopScope"];
            /**
             * Format: uuid
             * @description The running task that it applies to; null means all of the agent's work.
             */
            task_id: string | null;
        };
        /** @description A short-lived token for an agent. */
        AgentToken: {
            access_token: string;
            /**
             * Format: int64
             * @description Seconds.
             */
            expires_in: number;
            /**
             * Format: uuid
             * @description The task that the token is limited to, if any.
             */
            task_id: string | null;
            /** @example bearer */
            token_type: string;
        };
        /** @description An alert. */
        Alert: {
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            id: string;
            /** @description Alerts with the same key have the same subject. */
            key?: string | null;
            /** @example budget_threshold */
            kind: string;
            /** @description The alert's data, which depends on its kind. */
            payload: unknown;
        };
        /**
         * @description Your budget in the project, which all your personal keys share, and the project's rules for
         *     storing and reading their prompts.
         */
        Allowance: {
            budget_usd: components["schemas"]["Usd"] | null;
            period: components["schemas"]["BudgetPeriod"] | null;
            /** @description The lowest role that reads stored prompts. */
            prompt_role: components["schemas"]["AppRole"];
            remaining_usd: components["schemas"]["Usd"] | null;
            /** @description The approver's comment. */
            request_note: string | null;
            /** @description `PENDING`, `APPROVED`, `REJECTED` or `EXPIRED`. */
            request_status: string | null;
            requested_usd: components["schemas"]["Usd"] | null;
            /** @description In the budget's period, or else in this month (UTC). */
            spent_usd: components["schemas"]["Usd"];
            /** @description The project stores the prompts of all personal keys. */
            stores_personal_prompts: boolean;
            window_end: components["schemas"]["Timestamp"] | null;
        };
        /** @description A request to raise your budget until it next resets. */
        AllowanceRequest: {
            amount_usd: components["schemas"]["Usd"];
            reason?: string | null;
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
        /** @description The result of applying a configuration. */
        AppliedConfig: {
            changes: components["schemas"]["ConfigChange"][];
            warnings: components["schemas"]["ConfigWarning"][];
        };
        /**
         * @description The role of a user or a service account.
         * @enum {string}
         */
        AppRole: "admin" | "supervisor" | "viewer";
        /** @description A request for approval. */
        Approval: {
            action: components["schemas"]["Action"] | null;
            consumed_at: components["schemas"]["Timestamp"] | null;
            cost_usd: components["schemas"]["Usd"] | null;
            created_at: components["schemas"]["Timestamp"];
            decided_at: components["schemas"]["Timestamp"] | null;
            /**
             * @description How it was decided: `approve`, `substitute`, `reject`, `revise`, `stop` or `expire`. Null
             *     while pending or once withdrawn.
             */
            decision: string | null;
            /** @description Details of the request: for a budget, the service, the amount needed and the reason. */
            detail: unknown;
            /** @description SHA-256 of the exact action, in hexadecimal. Only that action can be carried out. */
            digest: string;
            /** @description The users who may approve; null if approval is not restricted to specific users. */
            eligible_people: string[] | null;
            eligible_role: components["schemas"]["AppRole"] | null;
            expires_at: components["schemas"]["Timestamp"] | null;
            /**
             * Format: uuid
             * @description The standing grant that approved it automatically.
             */
            grant_id: string | null;
            /** Format: uuid */
            id: string;
            /** @description Whether a user approved their own request, as the setting `self_approval` allows. */
            is_own_request: boolean;
            /** @description The key that the agent used for the request. */
            key: string | null;
            /** @description The comment on the decision. */
            note: string | null;
            /** @description Expressions that must hold when the action is carried out. */
            preconditions: string[];
            /**
             * Format: int32
             * @description The number of approvals required.
             */
            quorum: number;
            /** Format: uuid */
            requested_by: string | null;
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
            summary: string | null;
            /** @description Whether the task or its agent's action may contain untrusted input. */
            trust: components["schemas"]["Trust"];
            usable_until: components["schemas"]["Timestamp"] | null;
        };
        /** @description A standing grant. */
        ApprovalGrant: {
            /**
             * Format: uuid
             * @description Null if it applies to every agent.
             */
            agent_id: string | null;
            created_at: components["schemas"]["Timestamp"];
            ended_at: components["schemas"]["Timestamp"] | null;
            expires_at: components["schemas"]["Timestamp"];
            granted_at: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            id: string;
            max_usd: components["schemas"]["Usd"] | null;
            /** Format: int32 */
            max_uses: number;
            /** @description Pattern of the action: `*` matches one word, `**` anything. */
            pattern: string;
            reason: string | null;
            /** Format: uuid */
            requested_by: string | null;
            subject: components["schemas"]["ActionKind"];
            used_usd: components["schemas"]["Usd"];
            /** Format: int32 */
            uses: number;
        };
        /** @description The policies that ask in an approval request. */
        ApprovalPolicies: {
            evidence: components["schemas"]["PolicyEvidence"];
            items: components["schemas"]["ApprovalPolicy"][];
        };
        /**
         * @description A policy that asks in an approval request. The members of its total are set only while the
         *     request is pending. Those that depend on results require the right to read prompts.
         */
        ApprovalPolicy: {
            /**
             * Format: double
             * @description The amount that the call would add.
             */
            amount: number | null;
            /** @description The policy has a total, but the call will not be counted if it is approved. */
            is_uncounted: boolean;
            /** Format: double */
            max: number | null;
            message: string | null;
            name: string;
            reason: string;
            resets_at: components["schemas"]["Timestamp"] | null;
            /**
             * Format: double
             * @description The current count, without this call.
             */
            used: number | null;
            /** @description The value of `per`. Requires the right to read prompts. */
            value: string | null;
        };
        /**
         * @description The status of an approval request.
         * @enum {string}
         */
        ApprovalStatus: "PENDING" | "APPROVED" | "REJECTED" | "EXPIRED";
        /**
         * Format: binary
         * @description A `tar` archive, streamed as bytes.
         */
        Archive: string;
        /** @description The account that a task waits for. */
        AskedConnection: {
            /** @description `shared`, `user` or `customer`. */
            account: string;
            server: string;
            /** Format: uuid */
            user_id: string | null;
        };
        /** @description A task that asks a coding agent for one pull request. */
        Assignment: components["schemas"]["AssignmentSummary"] & {
            /** @description Null for the default branch. */
            base: string | null;
            branch: string;
            budget_usd: components["schemas"]["Usd"] | null;
            /** @description Its campaign's name. */
            campaign: string | null;
            /** @description Whether it takes a message. */
            can_continue: boolean;
            created_at: components["schemas"]["Timestamp"];
            dry_run: boolean;
            finished_at: components["schemas"]["Timestamp"] | null;
            /** @description Whether reviews and failed checks reach devart, and so start turns. */
            gets_webhooks: boolean;
            goal: string | null;
            has_environment: boolean;
            /**
             * Format: uuid
             * @description The assignment that followed its reply.
             */
            next_id: string | null;
            prompt: string;
            /**
             * Format: uuid
             * @description Its campaign's run.
             */
            run_id: string | null;
            title: string;
            /** @description The whole conversation, oldest first. */
            turns: components["schemas"]["AssignmentTurn"][];
        };
        /** @description An action on an assignment's pull request. */
        AssignmentAction: {
            /** @description `ready`, `update`, `merge` or `close`. */
            action: string;
            /** @description Only says whether the action would be accepted. */
            dry_run?: boolean | null;
            /**
             * @description For `merge`: `squash`, `merge` or `rebase`. Defaults to the first of them that the repository
             *     allows.
             */
            method?: string | null;
        };
        /** @description Whether an action was accepted. The GitHub bridge carries it out afterwards. */
        AssignmentActionResult: {
            accepted: boolean;
            /** @description The next step, or the reason for a refusal. */
            message: string;
        };
        /** @description The decision about each action, and about a message to the agent. */
        AssignmentActions: {
            close: components["schemas"]["ActionDecision"];
            merge: components["schemas"]["ActionDecision"];
            message: components["schemas"]["ActionDecision"];
            ready: components["schemas"]["ActionDecision"];
            redo: components["schemas"]["ActionDecision"];
            update: components["schemas"]["ActionDecision"];
        };
        /** @description A message to the agent. */
        AssignmentMessage: {
            /** @description At most 100,000 bytes. */
            message: string;
        };
        /**
         * @description Who moves an assignment on: an `agent` or its runner, `devart` itself, the repository's `host`
         *     with its checks and merges, a `user`, or `other_work` that holds its place or that it depends on.
         * @enum {string}
         */
        AssignmentMover: "agent" | "devart" | "host" | "user" | "other_work";
        /**
         * @description How an assignment has ended, unless it failed or a user cancelled it.
         * @enum {string}
         */
        AssignmentOutcome: "merged" | "not_needed" | "needed" | "replied" | "declined" | "already_open" | "already_merged";
        /** @description Something that an assignment would lack. */
        AssignmentProblem: {
            /** @description `rule`, `bridge`, `credential`, `model`, `runner` or `self_approval`. */
            code: string;
            /** @description The command that fixes it. */
            fix: string;
            /** @description Whether it prevents an assignment from being created. */
            is_blocking: boolean;
            problem: string;
        };
        /** @description The pull request of an assignment. On the host `git`, its branch stands for one. */
        AssignmentPullRequest: {
            /**
             * Format: int32
             * @description Null on the host `git`.
             */
            number: number | null;
            state: components["schemas"]["PullState"];
            /** @description On the host `git`, the address that the remote printed after the push. */
            url: string | null;
        };
        /**
         * @description Where an assignment stands. The guide to campaigns has a diagram.
         * @enum {string}
         */
        AssignmentState: "screening" | "waiting" | "queued" | "paused" | "working" | "needs_approval" | "needs_budget" | "needs_attention" | "publishing" | "in_review" | "on_branch" | "branch_gone" | "draft" | "checks_running" | "checks_failed" | "checks_unreadable" | "conflict" | "behind" | "review_required" | "changes_requested" | "changed_by_user" | "blocked" | "ready" | "trial" | "in_merge_queue" | "merging" | "merged" | "closed" | "needed" | "not_needed" | "no_change" | "replied" | "already_open" | "already_merged" | "rejected" | "declined" | "failed" | "cancelled";
        /**
         * @description What a user can ask of an assignment.
         * @enum {string}
         */
        AssignmentStep: "ready" | "update" | "merge" | "redo" | "close";
        /** @description What an assignment and its row in a campaign have in common. */
        AssignmentSummary: components["schemas"]["AssignmentView"] & {
            /** @description The cost of all of its turns. */
            cost_usd: components["schemas"]["Usd"];
            /** @description Why it failed, or was cancelled or skipped. */
            error: string | null;
            host: components["schemas"]["RepositoryHost"];
            /**
             * Format: uuid
             * @description The id of its task.
             */
            id: string;
            outcome: components["schemas"]["AssignmentOutcome"] | null;
            pull_request: components["schemas"]["AssignmentPullRequest"] | null;
            repository: string;
            status: components["schemas"]["TaskStatus"];
            /** @description The check that showed that its repository needs no change. */
            why_not_needed: string | null;
        };
        /** @description A turn of an assignment's conversation, with its last proposal. */
        AssignmentTurn: {
            /**
             * Format: uuid
             * @description Its pending approval: for its proposal, for more budget or for a tool call.
             */
            approval_id: string | null;
            /**
             * Format: uuid
             * @description Null for a turn that a `/devart` comment started after a cancellation.
             */
            assignment_id: string | null;
            cost_usd: components["schemas"]["Usd"];
            created_at: components["schemas"]["Timestamp"];
            error: string | null;
            /**
             * @description Its cause: `prompt`, `comment`, `review`, `checks`, `revision`, `outdated` or another
             *     step that devart took.
             */
            kind: string;
            message: string | null;
            /** Format: uuid */
            proposal_id: string | null;
            proposal_state: components["schemas"]["ProposalState"] | null;
            /** @description The agent's last words. Null for a caller who may neither approve nor read prompts. */
            reply: string | null;
            /** @description The GitHub user who started it. */
            sender: string | null;
            status: components["schemas"]["TaskStatus"];
            /** Format: uuid */
            task_id: string;
        };
        /** @description Where an assignment stands, and what can move it on. */
        AssignmentView: {
            actions: components["schemas"]["AssignmentActions"];
            /** Format: int64 */
            additions: number | null;
            /** Format: int64 */
            deletions: number | null;
            /** @description Why a command that follows it fails. */
            failure: string | null;
            /**
             * Format: int64
             * @description The size against the base. Null for a rejected or closed change.
             */
            files: number | null;
            /** @description Whether its campaign was revised after this work was done, and it has not been sent back. */
            has_earlier_instructions: boolean;
            mover: components["schemas"]["AssignmentMover"] | null;
            /** @description Why only a user can move it on, although it is open. */
            needs_attention: string | null;
            next_action: components["schemas"]["AssignmentStep"] | null;
            /** @description The most exact state, such as `conflict` for one that is `in_review`. */
            shown_state: components["schemas"]["AssignmentState"];
            /** @description That of its conversation, as in the list of issues. */
            state: components["schemas"]["AssignmentState"];
            verdict: components["schemas"]["Verdict"] | null;
            waiting: components["schemas"]["AssignmentWait"] | null;
        };
        /** @description What an open assignment waits for. It has none while an agent works. */
        AssignmentWait: {
            reason: string | null;
            /** Format: date-time */
            since: string | null;
            state: components["schemas"]["AssignmentState"];
            /** @description The user or the system that can move it on. */
            waits_for: string | null;
        };
        /** @description The cost of one attempt at a task. */
        AttemptCosts: {
            /**
             * Format: int32
             * @description Null for charges outside any attempt.
             */
            attempt: number | null;
            /** @description `done`, `failed`, `rescued`, `returned`, `waits` or `cancelled`; null while in progress. */
            outcome: string | null;
            spent_usd: components["schemas"]["Usd"];
            wasted_usd: components["schemas"]["Usd"];
        };
        /** @description A change that was made. */
        AuditEntry: {
            /** @description `insert`, `update` or `delete`. */
            action: string;
            /** @description `agent:<id>`, `user:<id>`, `service:<id>` or `role:<name>`. */
            actor: string;
            /** @example ada@example.org */
            actor_name: string;
            after?: unknown;
            at: components["schemas"]["Timestamp"];
            before?: unknown;
            /** @example role viewer → admin */
            changes?: string | null;
            /** Format: int64 */
            id: number;
            /** @description The name of the resource. */
            name: string;
            /** @description The names of the ids in `before` and `after`. */
            names: {
                [key: string]: string;
            };
            project?: string | null;
            /** @description The row's id, or another key that identifies it. */
            row_id: string;
            /** @example Changed member grace@example.org */
            summary: string;
            /** @example service_registry */
            table_name: string;
        };
        /** @description A user who reads the costs and budgets of all projects. */
        BillingUser: {
            email: string;
            /** Format: uuid */
            user_id: string;
        };
        /** @description The billing users, by email address. */
        BillingUsers: {
            items: components["schemas"]["BillingUser"][];
        };
        /** @description A user's word about a branch on the host `git`. */
        BranchOutcome: {
            /** @description `merged` or `declined`. */
            outcome: string;
        };
        /**
         * @description A service that connects devart to an external system. It is down if it has topics but no
         *     connections.
         */
        BridgeHealth: {
            /**
             * Format: int64
             * @description The number of its database connections.
             */
            connections: number;
            /** @example telegram */
            name: string;
            /** @description The outbox topics that it delivers. */
            topics: string[];
        };
        /** @description A limit on an agent, a task, a workflow run, a user, a key, a customer, a project, or all spending. */
        Budget: {
            /** @description Percentages of the budget at which an alert goes out. */
            alert_thresholds: number[];
            budget_usd: components["schemas"]["Usd"];
            created_at: components["schemas"]["Timestamp"];
            /** @description Whether it follows the project's default for members, customers or tasks. */
            from_default: boolean;
            /** @description A hard limit refuses; a soft one only alerts. */
            hard_limit: boolean;
            held_usd: components["schemas"]["Usd"];
            /** Format: uuid */
            id: string;
            /**
             * @description The name of the agent, key, customer or project, the run's workflow, the task's title or the
             *     user's email address. Null if it was deleted or is not visible to you.
             */
            name: string | null;
            period: components["schemas"]["BudgetPeriod"];
            /** @description The name of its project; null for the total. */
            project: string | null;
            scope: components["schemas"]["BudgetScope"];
            /**
             * Format: uuid
             * @description The id of the resource that the budget limits; the nil UUID for the total.
             */
            scope_id: string;
            /** @description In the current window, since the budget was created. */
            spent_usd: components["schemas"]["Usd"];
            time_zone: string;
            window_end: components["schemas"]["Timestamp"] | null;
            window_start: components["schemas"]["Timestamp"];
        };
        /** @description Changes to a budget. Omitted fields are unchanged. */
        BudgetChanges: {
            alert_thresholds?: number[] | null;
            budget_usd?: components["schemas"]["Usd"] | null;
            hard_limit?: boolean | null;
            period?: components["schemas"]["BudgetPeriod"] | null;
            time_zone?: string | null;
        };
        /** @description Changes to a project's limits. Omitted fields are unchanged, and null removes a limit. */
        BudgetDefaultChanges: {
            customer_budget_period?: components["schemas"]["BudgetPeriod"] | null;
            customer_budget_usd?: components["schemas"]["Usd"] | null;
            task_budget_usd?: components["schemas"]["Usd"] | null;
            /** Format: int32 */
            task_call_limit?: number | null;
        };
        /** @description A project's limits for each customer and each task. Null is no limit. */
        BudgetDefaults: {
            customer_budget_period: components["schemas"]["BudgetPeriod"];
            customer_budget_usd: components["schemas"]["Usd"] | null;
            task_budget_usd: components["schemas"]["Usd"] | null;
            /**
             * Format: int32
             * @description The paid model calls after which a task waits for approval.
             */
            task_call_limit: number | null;
        };
        /** @description A budget increase, either by an amount or to an amount. */
        BudgetIncrease: {
            amount_usd?: components["schemas"]["Usd"] | null;
            budget_usd?: components["schemas"]["Usd"] | null;
        };
        /**
         * @description How often a budget resets.
         * @enum {string}
         */
        BudgetPeriod: "none" | "day" | "week" | "month";
        /**
         * @description The scope of a budget.
         * @enum {string}
         */
        BudgetScope: "agent" | "task" | "run" | "user" | "total" | "project" | "key" | "customer";
        /**
         * @description An action that can be applied to many tasks at once.
         * @enum {string}
         */
        BulkAction: "cancel" | "retry" | "delete" | "pause" | "resume";
        /** @description An action to apply to many tasks. */
        BulkChange: {
            action: components["schemas"]["BulkAction"];
            /** @description With `cancel` and `pause`. */
            reason?: string | null;
            task_ids: string[];
        };
        /** @description The outcome for one task. */
        BulkOutcome: {
            /** @description Why it was not changed; null on success. */
            problem: string | null;
            status: components["schemas"]["TaskStatus"] | null;
            /** Format: uuid */
            task_id: string;
        };
        /** @description The outcome for each task. */
        BulkOutcomes: {
            /** @description By id. */
            items: components["schemas"]["BulkOutcome"][];
        };
        /** @description Selects dead letters by either `ids` or `topic`. */
        BuriedRows: {
            ids?: number[] | null;
            /** @description The oldest 1,000 of this topic. */
            topic?: string | null;
        };
        /** @description What one model call added to the conversation. */
        CallActivity: {
            /** Format: int32 */
            attempt: number | null;
            /** Format: uuid */
            call_id: string;
            created_at: components["schemas"]["Timestamp"];
            /** @description The request's new prompts and results, and then the response's messages and commands. */
            entries: components["schemas"]["ActivityEntry"][];
            /** @description Why the call did not succeed. */
            error: string | null;
            /** @description False if `record_model_bodies` was off, its bodies were deleted, or it was never sent. */
            is_recorded: boolean;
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
        /** @description The assignments of one run, or of all runs with one workflow's name. */
        Campaign: {
            /**
             * @description A warning, such as that the first run with this goal needed no change anywhere, or that a
             *     merge came too late for the dependents.
             */
            advice: string | null;
            /** @description In the order of the task templates, and then of the repositories. */
            assignments: components["schemas"]["CampaignAssignment"][];
            /**
             * Format: int64
             * @description How many assignments wait for the run's budget to be raised.
             */
            budget_requests: number;
            budget_usd: components["schemas"]["Usd"] | null;
            /** @description Whether a retry of `run_id` would do anything. */
            can_retry: boolean;
            cost_usd: components["schemas"]["Usd"];
            merge_order: components["schemas"]["CampaignMergeOrder"] | null;
            /**
             * Format: uuid
             * @description Of several runs, the oldest that is open, or else the newest.
             */
            run_id: string;
            /** @description The runs that have a row, oldest first. */
            runs: components["schemas"]["CampaignRun"][];
            /** @description That run's status. */
            status: string;
            /** @description The campaign's name. */
            workflow: string;
        };
        /** @description A row of a campaign's table. */
        CampaignAssignment: components["schemas"]["AssignmentSummary"] & {
            /**
             * Format: uuid
             * @description Its pending approval: for its proposal, for more budget, for a tool call or to start.
             */
            approval_id: string | null;
            /** @description Whether its change touches `.github/workflows`. */
            changes_workflows: boolean;
            /**
             * Format: int64
             * @description How many existing test files and test settings its branch changes.
             */
            edited_tests: number;
            /** @description `met`, `failed` or `not_run`, for its last proposal or else on the base. Null without a goal. */
            goal: string | null;
            /** @description Whether it failed only in tests that also fail without the change. */
            has_no_new_failures: boolean;
            /** @description Whether `proposal_id` is a diff that a dry run has kept. */
            has_preview: boolean;
            /** @description Whether the caller has voted on `approval_id`, which waits for other approvers. */
            has_voted: boolean;
            /** @description Whether `approval_id` is that of its proposal. */
            has_waiting_diff: boolean;
            /** @description Whether its tree passed only after it had failed. */
            is_flaky: boolean;
            /** @description Whether the verdict is `verified`. */
            is_verified: boolean;
            /** @description The key of its task template. */
            key: string;
            /** @description Who made its change: `script`, `agent` or `both`. */
            made_by: string | null;
            /** Format: uuid */
            proposal_id: string | null;
            /** Format: uuid */
            run_id: string;
            /**
             * @description Equal for waiting or kept diffs with the same verdict, paths and changed lines. Unless they
             *     are verified and change no workflow, the lines around those must be equal too.
             */
            same_change: string | null;
            tests: components["schemas"]["CampaignTests"] | null;
            /** Format: uuid */
            turn_id: string | null;
            /** @description `passed`, `failed` or `not_verified`. It follows from the verdict. */
            verification: string | null;
            /** @description Whether `approval_id` is a request for more budget. */
            waits_for_budget: boolean;
        };
        /** @description The campaigns of a project: the open ones, and then the latest. */
        CampaignList: {
            items: components["schemas"]["ListedCampaign"][];
        };
        /** @description A standing order to merge each pull request when it is ready. */
        CampaignMergeOrder: {
            method: string | null;
            ordered_by: string;
            since: components["schemas"]["Timestamp"];
        };
        /** @description One run of a campaign. */
        CampaignRun: {
            /**
             * Format: int64
             * @description How many assignments wait for its budget to be raised.
             */
            budget_requests: number;
            budget_usd: components["schemas"]["Usd"] | null;
            can_retry: boolean;
            cost_usd: components["schemas"]["Usd"];
            /** Format: uuid */
            id: string;
            started_at: components["schemas"]["Timestamp"];
            status: string;
        };
        /** @description How many tests had each result on a change. */
        CampaignTests: {
            /** Format: int64 */
            failed: number;
            /**
             * Format: int64
             * @description Those that passed without the change, and are now missing or skipped.
             */
            missing: number;
            /** Format: int64 */
            new_failures: number;
            /** Format: int64 */
            passed: number;
            /** Format: int64 */
            skipped: number;
        };
        /** @description Why a task is cancelled. */
        Cancellation: {
            reason?: string | null;
        };
        /** @description Entries of the price catalog. */
        Catalog: {
            items: components["schemas"]["CatalogEntry"][];
        };
        /** @description A model's list prices, in US dollars per million tokens. */
        CatalogEntry: {
            /**
             * Format: date
             * @description The day on which the catalog was generated.
             */
            as_of: string;
            cache_write_price: components["schemas"]["Usd"] | null;
            cached_input_price: components["schemas"]["Usd"] | null;
            input_price: components["schemas"]["Usd"];
            /** Format: int32 */
            max_output_tokens: number | null;
            model: string;
            output_price: components["schemas"]["Usd"];
            provider: string;
        };
        /** @description A file that a pull request changes. */
        ChangedFile: {
            /** Format: int64 */
            additions: number;
            /** Format: int64 */
            deletions: number;
            /** @description Null: it is binary, or too long. */
            patch: string | null;
            path: string;
            /** @description The previous name of a renamed file. */
            previous_path: string | null;
            /**
             * @description In GitHub's words: `added`, `modified`, `removed`, `renamed`, ...
             * @example modified
             */
            status: string;
        };
        /** @description Equal changes with the same verdict. */
        ChangeGroup: {
            changes_workflows: boolean;
            /** @description It covers exactly these members. */
            id: string;
            members: components["schemas"]["ChangeMember"][];
            /** @description `pending`, or `previewed` for the diffs of a dry run. */
            state: string;
            /** @description Each distinct text once. */
            texts: components["schemas"]["ChangeText"][];
        };
        /** @description Groups of equal changes, the largest first. */
        ChangeGroups: {
            items: components["schemas"]["ChangeGroup"][];
        };
        /** @description One repository's diff in a group. */
        ChangeMember: {
            /**
             * Format: uuid
             * @description Null in a dry run.
             */
            approval_id: string | null;
            /** Format: uuid */
            assignment_id: string;
            /** @description `script`, `agent` or `both`. */
            made_by: string | null;
            /** Format: uuid */
            proposal_id: string;
            repository: string;
            /** Format: uuid */
            turn_id: string;
        };
        /** @description A text that goes with the diffs of some repositories. */
        ChangeText: {
            /**
             * @description `tests`, `failed_tests`, `failed_old_tests`, `missing_tests`, `commands`, `commands_from`,
             *     `not_covered`, `left_out`,
             *     `pull_request_title`, `labels`, `reviewers`, `commit_message`, `summary` or `reply`.
             */
            kind: string;
            repositories: string[];
            text: string;
        };
        /** @description A charge to a task. */
        Charge: {
            /** Format: uuid */
            agent_id: string | null;
            amount_usd: components["schemas"]["Usd"];
            /** Format: int32 */
            attempt: number | null;
            created_at: components["schemas"]["Timestamp"];
            /**
             * Format: uuid
             * @description The requested service, if its fallback was charged.
             */
            delegated_from: string | null;
            /** Format: uuid */
            id: string;
            kind: string;
            /** @description Its hold expired and was charged in full, and the real cost is still unknown. */
            presumed: boolean;
            /** Format: uuid */
            service_id: string;
            /** Format: uuid */
            task_id: string | null;
            usage: unknown;
        };
        /** @description The result of a charge. */
        ChargeOutcome: {
            /**
             * Format: uuid
             * @description The service that was billed.
             */
            charged_service_id: string | null;
            /** @description With a refusal: budget_exceeded, service_suspended or service_disabled. */
            code: string | null;
            /** @description A fallback service was charged. */
            delegated: boolean;
            /** @description Why it was refused or sent to a fallback. */
            reason: string | null;
            remaining_usd: components["schemas"]["Usd"] | null;
            spent_usd: components["schemas"]["Usd"] | null;
            success: boolean;
            /** @description The charge used up the budget. */
            suspended: boolean;
        };
        /**
         * @description How a check ended, in GitHub's words.
         * @enum {string}
         */
        CheckConclusion: "success" | "failure" | "neutral" | "cancelled" | "timed_out" | "action_required";
        /** @description The commit that a task works on. Fetch it from the git remote `/api/tasks/{id}/git`. */
        Checkout: {
            /** @description For a turn: the head of the base branch when `commit` was fixed. */
            base_commit: string | null;
            /** @description For a turn: the name of the base branch, which is usually the default branch. */
            base_ref: string | null;
            branch: string | null;
            /** @description False for a review, a fork and a replay. */
            can_propose: boolean;
            /** @description Null until the bridge has fetched it. It is the same in every attempt. */
            commit: string | null;
            environment: components["schemas"]["RepositoryEnvironment"] | null;
            generated_files: components["schemas"]["GeneratedFiles"] | null;
            goal: components["schemas"]["Goal"] | null;
            /** @description Whether `environment` comes from the assignment, because the repository has no file. */
            has_given_environment: boolean;
            /** @description False for a review. */
            is_turn: boolean;
            /**
             * Format: int32
             * @description Null for a review and for an assignment.
             */
            issue_number: number | null;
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
            merge_commit: string | null;
            patch: components["schemas"]["EarlierPatch"] | null;
            plan: components["schemas"]["TurnPlan"] | null;
            /** @description The issue, the earlier turns and this turn's message. */
            prompt: string | null;
            /** @description The head of that branch when `commit` was fixed. */
            pull_base_commit: string | null;
            /** @description The pull request's base, if a maintainer has chosen another than `base_ref`. */
            pull_base_ref: string | null;
            /** @description The current title. Null without a pull request. */
            pull_request_title: string | null;
            repository: string;
            /**
             * @description For a turn: the submodules of `base_commit`. Fetch entry N, counted from 0, from the git
             *     remote `/api/tasks/{id}/git/submodules/N`.
             */
            submodules: components["schemas"]["Submodule"][];
        };
        /** @description The attempt that needs a checkout. */
        CheckoutRequest: {
            /** @description `scripts` if it runs scripts and conditions, and `no_agent` if it has no coding agent. */
            features?: string[];
            inferred?: components["schemas"]["InferredCommands"] | null;
            /** Format: uuid */
            lease_token: string;
            /** @description Whether the agent runs goals. If not, devart declines a turn that has one. */
            runs_goals?: boolean | null;
        };
        /**
         * @description The status of a check.
         * @enum {string}
         */
        CheckStatus: "in_progress" | "completed";
        /** @description A child's duration and cost, including its descendants. */
        ChildSpan: {
            /** Format: uuid */
            agent_id: string | null;
            claimed_at: components["schemas"]["Timestamp"] | null;
            created_at: components["schemas"]["Timestamp"];
            finished_at: components["schemas"]["Timestamp"] | null;
            held_usd: components["schemas"]["Usd"];
            /** Format: uuid */
            id: string;
            spent_usd: components["schemas"]["Usd"];
            status: components["schemas"]["TaskStatus"];
            title: string;
        };
        /** @description A claimed task. */
        ClaimedTask: {
            /** Format: int32 */
            attempt: number;
            description: string | null;
            /**
             * Format: uuid
             * @description The hold that reserves the task's estimated cost; settle or release it.
             */
            hold_id: string | null;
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
            service_id: string | null;
            /** Format: uuid */
            task_id: string;
            title: string;
            /** @description The trace that the task belongs to (W3C Trace Context); work on it continues this trace. */
            traceparent: string | null;
            /** @description Whether the task may contain untrusted input, such as a prompt injection. */
            trust: components["schemas"]["Trust"];
            /** Format: uuid */
            workflow_run_id: string | null;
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
        /** @description The effects of closing a campaign. */
        ClosedCampaign: {
            /** Format: int32 */
            cancelled_runs: number;
            /** @description Whether it had a standing order to merge. */
            ended_order: boolean;
            /** Format: int32 */
            paused_schedules: number;
        };
        /** @description The result of a command. */
        CommandOutcome: {
            /**
             * Format: int32
             * @description Null if it timed out. 128 or more means that a signal ended it.
             */
            exit_code: number | null;
            /** @description Whether the output was truncated, at 1 MiB per stream. */
            is_truncated: boolean;
            stderr: string;
            stdout: string;
        };
        /** @description The status DONE, or the problem that kept the task from being completed. */
        CompletionOutcome: {
            problem: components["schemas"]["Problem"] | null;
            status: components["schemas"]["TaskStatus"] | null;
            /** Format: uuid */
            task_id: string;
        };
        /** @description The outcome of each completion, in the order of the request. */
        CompletionOutcomes: {
            items: components["schemas"]["CompletionOutcome"][];
        };
        /** @description The state of a task's concurrency key. */
        Concurrency: {
            /** @description At most ten of the running tasks that the caller may see. */
            holders: components["schemas"]["SlotHolder"][];
            key: string;
            /**
             * Format: int32
             * @description This task's limit.
             */
            limit: number;
            /**
             * Format: int64
             * @description How many tasks of the key are running.
             */
            running: number;
            /** @description Whether this task is waiting for a slot. */
            waiting: boolean;
        };
        /** @description One changed entry. Secrets are masked. */
        ConfigChange: {
            /** @description Null if the entry is removed. */
            after: unknown;
            /** @description Null if the entry is added. */
            before: unknown;
            /** @example projects.support.budget.usd */
            path: string;
        };
        /** @description An entry that was skipped or needs attention. */
        ConfigWarning: {
            message: string;
            path: string;
        };
        /** @description A server at which an account was connected. */
        ConnectedTool: {
            server: string;
        };
        /** @description A charge that was corrected. */
        Correction: {
            /**
             * Format: uuid
             * @description The ledger entry that records the difference; null if there was no difference.
             */
            adjustment_id: string | null;
            amount_usd: components["schemas"]["Usd"];
            before_usd: components["schemas"]["Usd"];
            /** Format: uuid */
            charge_id: string;
            remaining_usd: components["schemas"]["Usd"] | null;
            /** Format: uuid */
            service_id: string;
            /** @description The service's budget is used up. */
            suspended: boolean;
        };
        /** @description The actual amount of a charge. */
        CorrectionRequest: {
            amount_usd: components["schemas"]["Usd"];
            /** @description The reason, which is recorded in the ledger and the audit log. */
            reason: string;
        };
        /** @description A new account and its key, which is shown only once. */
        CreatedServiceAccount: {
            /** @description For the header X-Service-Key, or as a bearer token. Only its hash is kept. */
            api_key: string;
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            created_by: string | null;
            expires_at: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            id: string;
            /** @description The id with which to revoke the key. */
            key_id: string;
            name: string;
            role: components["schemas"]["AppRole"];
            scopes: components["schemas"]["Scope"][];
        };
        /** @description An approver's vote and comment. */
        Decision: {
            amount_usd?: components["schemas"]["Usd"] | null;
            /**
             * @description Must say why something is rejected, or has to be revised. Only for a proposal may it have
             *     more than 2,000 characters.
             */
            comment?: string | null;
            decision: components["schemas"]["Vote"];
            /**
             * Format: uuid
             * @description Only with `delegate`: the supervisor who votes instead.
             */
            delegate_to?: string | null;
            /**
             * Format: uuid
             * @description Only with `substitute`: the fallback service to charge.
             */
            service_id?: string | null;
        };
        /** @description Defers a service, either until a time or for a duration. A past time ends the deferral. */
        Deferral: {
            /** @description Shown to users; truncated at 1000 characters. */
            reason?: string | null;
            /**
             * Format: double
             * @description The duration from now; 0 ends the deferral.
             */
            seconds?: number | null;
            until?: components["schemas"]["Timestamp"] | null;
        };
        /** @description A form-encoded GitHub delivery. */
        DeliveryForm: {
            /** @description The event as JSON. */
            payload: string;
        };
        /** @description The outcome of a webhook delivery. */
        DeliveryOutcome: {
            /** @description Why no task was created, or why a task was created instead of the repository's workflow. */
            reason: string | null;
            /** @description `accepted`, `duplicate` or `ignored`. */
            status: string;
            /**
             * Format: uuid
             * @description The task that it created, now or earlier; for a workflow, the first task.
             */
            task_id: string | null;
        };
        /** @description A tool call that policies denied. */
        Denial: {
            /** @description When the call was made (RFC 3339). */
            at: string;
            /** Format: int32 */
            attempt: number | null;
            /** Format: uuid */
            call_id: string;
            policies: components["schemas"]["DenyingPolicy"][];
            /** @description `SERVER/TOOL`, or the name of a function tool. */
            tool: string;
        };
        /** @description A policy that denied a call. */
        DenyingPolicy: {
            name: string;
            /** @description Null for agents. */
            reason: string | null;
        };
        /** @description Confirms a login from a terminal. */
        DeviceConfirmation: {
            /** @description The user did not type the code. The login must then come from the caller's IP address. */
            is_from_link?: boolean;
            user_code: string;
        };
        /** @description A login from a terminal that waits for confirmation. */
        DeviceLogin: {
            /** @description The secret for the grant `device_code`. */
            device_code: string;
            /**
             * @description The code to show to the user.
             * @example WDJB-MJHT
             */
            user_code: string;
        };
        /** @description The change to one file. */
        DiffFile: {
            /** Format: int64 */
            additions: number;
            /** @description The id of the new content. Null for a deletion. */
            blob: string | null;
            /** Format: int64 */
            deletions: number;
            /** @description Whether the old or the new text is not UTF-8, so that `patch` may not show its exact bytes. */
            is_not_utf8: boolean;
            mode: string | null;
            old_mode: string | null;
            /** @description `binary` or `too_large`. Added text is never omitted. */
            omitted: string | null;
            /** @description The hunks of a unified diff. Null if they are omitted, or the content is unchanged. */
            patch: string | null;
            path: string;
            previous_path: string | null;
            /** Format: int64 */
            size: number | null;
            /** @description `added`, `modified`, `deleted` or `renamed`. */
            status: string;
            /** @description Whether text replaces binary content, which `patch` does not show. */
            was_binary: boolean;
        };
        /**
         * @description The side of the diff that the line numbers refer to.
         * @enum {string}
         */
        DiffSide: "RIGHT" | "LEFT";
        /**
         * @description A call to reserve money for: an estimate in dollars, or usage in priced units. With neither, the
         *     recent cost of similar calls is reserved. With both, the estimate is reserved and the usage is
         *     the call's upper bound.
         */
        Dispatch: {
            /**
             * @description Whether a refused task waits for budget and requests approval. If false, it stays with the
             *     agent, which may request less.
             * @default true
             */
            ask?: boolean;
            /**
             * @description Whether the call may be made immediately, in which case the hold is charged in full if it
             *     expires. If false, an expired hold is released, until `POST
             *     /api/charges/{hold_id}/dispatched`.
             * @default true
             */
            dispatched?: boolean;
            estimate_usd?: components["schemas"]["Usd"] | null;
            /** @description Idempotency key. */
            idempotency_key?: string | null;
            /**
             * Format: uuid
             * @description Must be the task's current lease.
             */
            lease_token?: string | null;
            /** Format: uuid */
            service_id: string;
            /**
             * Format: uuid
             * @description The task it is for.
             */
            task_id?: string | null;
            /**
             * Format: int32
             * @description How long the hold lasts unless it is settled or released: 1 second to 30 days, 10 minutes
             *     when left out.
             */
            ttl_seconds?: number | null;
            /** @description Units and quantities. */
            usage?: Record<string, never> | null;
        };
        /** @description Whether the call may be made. */
        Dispatched: {
            /** @description False if the hold has ended or another call was `first`; do not make the call. */
            dispatched: boolean;
        };
        /** @description Marks a hold's call as about to be made. */
        DispatchedRequest: {
            /**
             * @description Require that no other call was made with this hold.
             * @default false
             */
            first?: boolean;
            /**
             * Format: uuid
             * @description Must be the current lease of the hold's task.
             */
            lease_token?: string | null;
        };
        /** @description The result of a reservation. */
        DispatchOutcome: {
            admitted: boolean;
            /** Format: uuid */
            approval_id: string | null;
            /**
             * @description A machine-readable reason: budget_exceeded, service_suspended, service_disabled,
             *     service_deferred, price_unknown, no_estimate, too_much_held, stopped, paused; for an
             *     extension also hold_over and reserve_anew.
             */
            code: string | null;
            /** @description With service_deferred: when the deferral ends (RFC 3339). */
            deferred_until: string | null;
            /**
             * Format: uuid
             * @description The requested service, if its fallback was charged.
             */
            delegated_from: string | null;
            /** @description When the hold expires (RFC 3339). */
            expires_at: string | null;
            held_usd: components["schemas"]["Usd"] | null;
            /**
             * Format: uuid
             * @description The hold to settle or release.
             */
            hold_id: string | null;
            /**
             * @description How much usage the remaining budget buys, in the requested mix of units or, if no usage was
             *     given, for each unit alone.
             */
            max_affordable_units: Record<string, never> | null;
            most_usd: components["schemas"]["Usd"] | null;
            needed_usd: components["schemas"]["Usd"] | null;
            /** @description Why it was refused or sent to a fallback. */
            reason: string | null;
            remaining_usd: components["schemas"]["Usd"] | null;
            /** @description With a refusal: the scope of the limit that refused it (service, agent, task, run, user). */
            scope: string | null;
            /**
             * Format: uuid
             * @description The service that is billed.
             */
            service_id: string | null;
            /**
             * @description If the refusal took the task from the agent: AWAITING_APPROVAL while it waits for budget, or
             *     TODO or SCHEDULED if the agent has reached its limit of waiting tasks. The task is then
             *     offered to other agents, and to this one later.
             */
            task_status: string | null;
        };
        /** @description The unpublished change that a turn continues, as a file of an earlier turn. */
        EarlierPatch: {
            /** Format: uuid */
            file_id: string;
            /** @description The checkout's `merge_commit`, if the patch already contains that merge. */
            merge_commit: string | null;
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
        /** @description An erasure and its progress. */
        Erasure: {
            counts: components["schemas"]["ErasureCounts"];
            created_at: components["schemas"]["Timestamp"];
            finished_at: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            id: string;
            /** @description customer, task, call, user or tag; retention while the project's periods are applied. */
            kind: string;
            requested_by: string;
            /** @description Why it is not making progress. */
            waiting_for: string | null;
        };
        /** @description The number of items that an erasure has found. If all are 0 when it finishes, nothing matched. */
        ErasureCounts: {
            /** Format: int64 */
            approvals: number;
            /** Format: int64 */
            files: number;
            /** Format: int64 */
            model_calls: number;
            /**
             * Format: int64
             * @description Budgets and ledger entries. Present only if no task or call matched.
             */
            records: number | null;
            /** Format: int64 */
            runs: number;
            /** Format: int64 */
            tasks: number;
            /** Format: int64 */
            tool_calls: number;
        };
        /** @description The data that an erasure would remove. */
        ErasurePreview: {
            counts: components["schemas"]["ErasureCounts"];
            /** @description False if counting stopped early. The erasure itself finds everything. */
            is_complete: boolean;
            /**
             * Format: int64
             * @description The tasks that would be cancelled first.
             */
            open_tasks: number;
            /** @description The user's other projects, each of which needs its own erasure. */
            other_projects: string[];
            project: string;
            /** @description If nothing matched: similar customers and tags, also in your other projects. */
            suggestions: string[];
        };
        /** @description A fact that helps to answer the question. */
        Evidence: {
            label: string;
            text: string;
        };
        /** @description Extends an open hold by dollars, by usage at the hold's prices, or only in time. */
        ExtendRequest: {
            /** @description Idempotency key. */
            idempotency_key?: string | null;
            more_usd?: components["schemas"]["Usd"] | null;
            /**
             * Format: int32
             * @description The hold's minimum remaining lifetime: 1 second to 30 days, 10 minutes by default.
             */
            ttl_seconds?: number | null;
            /** @description Units and quantities, in addition to those already held. */
            usage?: Record<string, never> | null;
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
        /** @description The state of a check, as shown beside the commit. */
        FeedbackCheck: {
            conclusion?: components["schemas"]["CheckConclusion"] | null;
            /** @description URL with more details. */
            details_url?: string | null;
            /** @description The commit; default: the task's commit. */
            head_sha?: string | null;
            /**
             * @description The check's name, starting with `devart/`; default: that of the task.
             * @example devart/code-review
             */
            kind?: string | null;
            status?: components["schemas"]["CheckStatus"];
            /** @description Markdown. */
            summary?: string | null;
            title?: string | null;
        };
        /** @description A comment on a pull request. There is one of each kind, which the next one replaces. */
        FeedbackComment: {
            /** @description Markdown, of at most 200,000 characters. */
            body: string;
            /**
             * @description Defaults to the task's kind of feedback.
             * @example devart/code-review
             */
            kind?: string | null;
        };
        /** @description A comment on lines of a file. */
        FeedbackLine: {
            /** @description Markdown. */
            body: string;
            /**
             * Format: int32
             * @description The last line of the comment's range.
             */
            line: number;
            /** @example src/lib.rs */
            path: string;
            side?: components["schemas"]["DiffSide"];
            /**
             * Format: int32
             * @description The first line, for a multi-line comment.
             */
            start_line?: number | null;
        };
        /** @description A review of a pull request. */
        FeedbackReview: {
            /** @description Markdown, of at most 200,000 characters. */
            body: string;
            /**
             * @description At most 300 line comments. A comment on a line outside the diff is added to the body with
             *     its location.
             */
            comments?: components["schemas"]["FeedbackLine"][];
            event?: components["schemas"]["ReviewEvent"];
            /** @description The commit; default: the task's commit. */
            head_sha?: string | null;
            /**
             * @description Defaults to the task's kind of feedback.
             * @example devart/code-review
             */
            kind?: string | null;
        };
        /** @description The outcome of posting feedback. */
        FeedbackTaken: {
            /**
             * Format: int32
             * @description How many messages were queued for GitHub; duplicates are skipped.
             */
            messages: number;
        };
        /** @description Usage in the last 30 days, from the ledger. */
        Figures: {
            /**
             * Format: double
             * @description How many of them failed, from 0 to 1.
             */
            failure_rate: number | null;
            p50_cost_usd: components["schemas"]["Usd"] | null;
            p95_cost_usd: components["schemas"]["Usd"] | null;
            /**
             * Format: int64
             * @description Finished runs of the workflow or tasks of the agent; approximate for large counts.
             */
            uses: number;
        };
        /** @description A tool call whose files differed from the record, or may lack a sandbox's changes. */
        FileWarning: {
            /** Format: int32 */
            attempt: number;
            /** Format: uuid */
            call_id: string;
            explanation: string;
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
        /** @description Steps to save, of any of the agent's tasks. */
        FinishedSteps: {
            items: components["schemas"]["FinishedStep"][];
        };
        /** @description A new folder whose path matches `folder` is left out if it has `file`. */
        FolderMarker: {
            file: string;
            folder: string;
        };
        /**
         * @description A service's projected spend at the end of its current window, based on the same hours of the
         *     last seven days.
         */
        Forecast: {
            budget_usd?: components["schemas"]["Usd"] | null;
            /** @description How many of the last seven days the forecast is based on. */
            days_known: components["schemas"]["Usd"];
            exhausted_at?: components["schemas"]["Timestamp"] | null;
            expected_usd?: components["schemas"]["Usd"] | null;
            give_or_take_usd?: components["schemas"]["Usd"] | null;
            held_usd: components["schemas"]["Usd"];
            service: string;
            /** Format: uuid */
            service_id: string;
            /** @description In the current window. */
            spent_usd: components["schemas"]["Usd"];
            status: components["schemas"]["ServiceState"];
            window_end?: components["schemas"]["Timestamp"] | null;
        };
        /** @description A request to start a new run that reuses the results of an earlier run. */
        Fork: {
            /** @description The key of the template that runs again, along with all templates after it. */
            from_key: string;
            /** @description Variables to override. The others keep their values. */
            variables?: unknown;
            /** @description Variables of the original run to omit from the new one. */
            without?: string[];
        };
        /** @description The most relevant passages, best first. */
        FoundKnowledge: {
            /** @description The embedding model; null if only keyword search was used. */
            embedding_model: string | null;
            items: components["schemas"]["FoundPassage"][];
        };
        /** @description A passage that was found. */
        FoundPassage: {
            content: string;
            /** Format: uuid */
            document_id: string;
            /** @description The embedding model; null if only keyword search was used. */
            embedding_model: string | null;
            /** @description The headings above it in the document. */
            headings: string;
            /** @description An excerpt with matches between `**`. */
            highlights: string;
            /** Format: uuid */
            id: string;
            metadata: Record<string, never>;
            /**
             * Format: double
             * @description The sum of 1 / (60 + rank) over the keyword rank and the semantic rank.
             */
            score: number;
            /**
             * Format: double
             * @description The cosine similarity of the embeddings.
             */
            similarity: number | null;
            source: string | null;
            /**
             * Format: int32
             * @description Its rank in keyword search; null if no keyword matches.
             */
            text_rank: number | null;
            /** @description The title of its document. */
            title: string;
            trust: components["schemas"]["Trust"];
            /**
             * Format: int32
             * @description Its rank in semantic search.
             */
            vector_rank: number | null;
        };
        /** @description The arguments of an OpenAI or Anthropic client whose calls belong to a task. */
        GatewayAccess: {
            /** @description Valid until the lease ends, and only at the gateway. */
            api_key: string;
            base_url: string;
        };
        /** @description The gateway's address and status. */
        GatewayAddress: {
            /** @description Whether a gateway has reported in the last 30 seconds. */
            online: boolean;
            providers: components["schemas"]["GatewayProvider"][];
            /** @description Without `/v1`. Null: `GATEWAY_URL` is not set. */
            url: string | null;
        };
        /** @description A running gateway. */
        GatewayHealth: {
            /** Format: uuid */
            id: string;
            /** @description Its host name and port. */
            name: string | null;
            online_since: components["schemas"]["Timestamp"];
            providers: string[];
            /**
             * Format: int32
             * @description The number of its tool servers.
             */
            tool_servers: number | null;
            version: string | null;
        };
        /** @description A key that calls models and tools through the gateway. */
        GatewayKey: {
            budget_usd?: components["schemas"]["Usd"] | null;
            created_at: components["schemas"]["Timestamp"];
            /** @description A model call's customer is read from the request's standard fields. */
            customer_from_request: boolean;
            expires_at?: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            id: string;
            /** @description Whether this is one of the caller's personal keys. */
            is_own: boolean;
            last_used_at?: components["schemas"]["Timestamp"] | null;
            /** @description Null: all models of the project. */
            models?: string[] | null;
            name: string;
            /** @description The owner's email address. */
            owner?: string | null;
            period?: components["schemas"]["BudgetPeriod"] | null;
            /** @description The start of its secret. */
            prefix: string;
            /** @description In its budget's period, or else in this month (UTC). */
            spent_usd: components["schemas"]["Usd"];
            status: components["schemas"]["GatewayKeyStatus"];
            store_prompts: boolean;
            /** @description Null: all tools that the project allows. */
            tools?: string[] | null;
            /**
             * Format: uuid
             * @description Null for an application's key.
             */
            user_id?: string | null;
        };
        /** @description Changes to a key. Omitted fields are unchanged, and null removes a limit. */
        GatewayKeyChanges: {
            /** Format: double */
            budget_usd?: number | null;
            customer_from_request?: boolean | null;
            expires_at?: components["schemas"]["Timestamp"] | null;
            models?: string[] | null;
            period?: components["schemas"]["BudgetPeriod"] | null;
            store_prompts?: boolean | null;
            tools?: string[] | null;
        };
        /** @description A project's rule for personal keys. */
        GatewayKeyPolicy: {
            /** @description Store the prompts of all personal keys, whatever their owners chose. */
            stores_personal_prompts: boolean;
        };
        /** @description A request for a new secret. */
        GatewayKeyRotation: {
            /**
             * Format: int32
             * @description How long the previous secret keeps working.
             */
            grace_seconds?: number;
        };
        /**
         * @description Whether a key works.
         * @enum {string}
         */
        GatewayKeyStatus: "active" | "expired" | "revoked" | "suspended";
        /** @description A provider of a running gateway. */
        GatewayProvider: {
            has_key: boolean;
            /** @description `openai` or `anthropic`. */
            kind: string;
            name: string;
        };
        /** @description The lease that a gateway token is for. */
        GatewayTokenRequest: {
            /** Format: uuid */
            lease_token: string;
            /**
             * @description With `false`, the gateway refuses this key's requests that ask the provider to fetch a URL,
             *     search the web or call an MCP server. The default is `true`.
             */
            provider_fetch?: boolean | null;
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
        /** @description A rule that turns repository events into tasks or runs. */
        GithubRule: {
            /** @description For `work`: whether an assignment without untrusted input may change `.github/workflows`. */
            allows_workflows: boolean;
            /** @description For `work`: whether the project's supervisors and admins may start it with a prompt. */
            assignable: boolean;
            /** @description For `work`: the branch that takes the place of the default branch. */
            base: string | null;
            /** @description For `work`: the text that comes before `devart/` in the name of each new branch. */
            branch_prefix: string | null;
            budget_usd: components["schemas"]["Usd"] | null;
            /** @description For `pull_request`: whether a review may fetch the repository. */
            checkout: boolean;
            created_at: components["schemas"]["Timestamp"];
            /**
             * @description GitHub's name for the event, with an action if the rule is limited to one: `issues.opened`.
             * @example pull_request
             */
            event: string;
            /** Format: uuid */
            id: string;
            /** @description For `work`: the label that starts it. */
            label: string | null;
            /** @description For `work`: whether the project's supervisors and admins may merge assignments' pull requests. */
            mergeable: boolean;
            /** @description For `work`: whether each proposal needs approval. */
            needs_approval: boolean;
            /** @description Priority of the task, or of the workflow's task templates that set none. */
            priority: components["schemas"]["TaskPriority"];
            /** @description For `work`: whether a pull request opens ready for review, unless its commands did not verify it. */
            ready: boolean;
            /**
             * @description `owner/name`, `owner/*` or `*`: the most specific rule applies.
             * @example octocat/*
             */
            repository: string;
            /** @description Without a workflow: the task's required capabilities. */
            required_capabilities: string[] | null;
            /** @description For `work`: the private repositories that turns may fetch as submodules, as `owner/name`. */
            submodules: string[];
            /**
             * @description `internal` trusts authors with push access. Forks and events that others can trigger are
             *     never trusted.
             */
            trust: components["schemas"]["Trust"];
            updated_at: components["schemas"]["Timestamp"];
            /** @description The workflow that is started. */
            workflow: string | null;
        };
        /** @description A key that a user issued and may still know. */
        GivenKey: {
            /** @description The name of the agent, application or service account. */
            holder: string;
            /**
             * @description True for a key that keeps working: an agent's, an application's or an adopted one. Others are
             *     limited to the user's current role.
             */
            is_agents: boolean;
            key_id: string;
        };
        /** @description The keys that a demoted, suspended or removed user issued. */
        GivenKeys: {
            /** @description Keys to rotate. */
            keys: components["schemas"]["GivenKey"][];
        };
        /** @description A command that passes when the work is done. */
        Goal: {
            /** @description Whether to run it on `commit` first, and report that to `/api/tasks/{id}/goal`. */
            checks_base: boolean;
            command: string;
            /** @description False once a pull request exists. Its status is then only reported. */
            is_required: boolean;
            /** @description A newer head of the base, on which to run and report it first. The turn has earlier work. */
            recheck_commit: string | null;
            /** @description The run's variables, for the command's environment. */
            variables: Record<string, never>;
        };
        /** @description What devart derives from that run. */
        GoalOnBase: {
            /** @description False only if the agent is to start. */
            ends_turn: boolean;
            message: string;
            /** @description `met`, `failed` or `broken`. */
            status: string;
        };
        /** @description The goal's run before any change. It needs the agent's key. */
        GoalReport: {
            /** Format: uuid */
            lease_token: string;
            run: components["schemas"]["VerificationRun"];
        };
        /**
         * @description A goal that is broken on a proposed tree has failed.
         * @enum {string}
         */
        GoalStatus: "met" | "failed" | "not_run";
        /** @description The role of a group's users in a project. */
        GroupRole: {
            /**
             * @description Exactly as the identity provider sends it.
             * @example support-team
             */
            group_name: string;
            /** @example default */
            project: string;
            role: components["schemas"]["AppRole"] | null;
        };
        /** @description All group mappings. */
        GroupRoles: {
            items: components["schemas"]["GroupRole"][];
        };
        /** @description The number of messages affected. */
        HandledRows: {
            /**
             * Format: int32
             * @description With a topic: repeat the request until it is 0.
             */
            count: number;
        };
        /** @description The health of this process. */
        Health: {
            /** @example ok */
            status: string;
        };
        /** @description An agent's status report. */
        Heartbeat: {
            /**
             * @description An object with anything worth showing, such as load or progress; at most 16 KiB besides its
             *     `lease_tokens`.
             */
            detail?: Record<string, never> | null;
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
            stops: components["schemas"]["AgentStop"][];
        };
        /** @description Binary data. */
        InBase64: {
            base64: string;
        };
        /** @description An inbox item, as the caller sees it. */
        InboxItem: {
            approval?: components["schemas"]["Approval"] | null;
            /**
             * @description For an approval of a tool call: its tool, arguments and customer in one line.
             * @example refund: 120, B-7001, for grace
             */
            call?: string | null;
            cost_usd?: components["schemas"]["Usd"] | null;
            /** @description The decisions available to you. */
            decisions: components["schemas"]["Vote"][];
            /**
             * Format: uuid
             * @description The id of the approval, task, run, schedule or stop.
             */
            id: string;
            /**
             * @description `approval`; `task` or `run` (failed permanently); `schedule` (paused automatically); `stop`;
             *     `starved` (no live agent can claim the task); `stuck` (the task is overdue and nothing will
             *     advance it); or `question`.
             */
            kind: string;
            /** @description Whether it is your own request and too few other users can approve it. */
            lacks_approvers: boolean;
            /** @description Why you cannot approve it. */
            objection?: string | null;
            question?: components["schemas"]["Question"] | null;
            replay_question?: components["schemas"]["ReplayQuestion"] | null;
            since?: components["schemas"]["Timestamp"] | null;
            snoozed_until?: components["schemas"]["Timestamp"] | null;
            /** @description The task's title, or the workflow's or schedule's name. */
            title?: string | null;
            trust?: components["schemas"]["Trust"] | null;
            /**
             * Format: int32
             * @description The number of approvals so far.
             */
            votes: number;
            /** @description The reason, as far as one is known. */
            why?: string | null;
        };
        /** @description The commands that a runner has inferred from the base, and tried there. */
        InferredCommands: {
            environment?: components["schemas"]["RepositoryEnvironment"] | null;
            /** @description Up to 50 notes of 2,000 characters about what they leave untested. */
            not_covered: string[];
        };
        /** @description Options for installing an agent. A workflow takes none. */
        Installation: {
            /** @description The agent's name; default: its name in the marketplace. */
            agent_name?: string | null;
            /** @description Values that match the agent's `configuration_schema`. They are not stored. */
            configuration?: unknown;
            /**
             * @description If false, a workflow that was edited since its installation is refused with 409. Default:
             *     true.
             */
            overwrite?: boolean | null;
        };
        /** @description The installed item. */
        Installed: {
            /**
             * Format: uuid
             * @description For an agent: its id.
             */
            agent_id: string | null;
            agent_name: string | null;
            /** @description For the header X-Agent-Key. It is shown only once. */
            api_key: string | null;
            /** @description The configuration for the agent's program, with the defaults filled in. */
            configuration: unknown;
            /** Format: uuid */
            item_id: string;
            /** @description The id with which to revoke the key. */
            key_id: string | null;
            name: string;
            status: components["schemas"]["ItemStatus"];
            status_reason: string | null;
            type: components["schemas"]["ItemType"];
            version: string;
            /**
             * Format: uuid
             * @description For a workflow: its id. The workflow has the item's name.
             */
            workflow_id: string | null;
            /** Format: int32 */
            workflow_version: number | null;
        };
        /** @description A user to invite. */
        Invitation: {
            /** @example ada@example.org */
            email: string;
            role: components["schemas"]["AppRole"] | null;
        };
        /** @description An invited user. */
        InvitedPerson: {
            email: string;
            /** Format: uuid */
            id: string;
            invited_until: components["schemas"]["Timestamp"];
            /**
             * @description False: there is no mail server, or Supabase Auth sends invitations. `devart user invite`
             *     prints a link.
             */
            is_mailed: boolean;
            role: components["schemas"]["AppRole"] | null;
        };
        /** @description An issue or an assignment, with its pull request and the turns of their conversation. */
        Issue: {
            /**
             * Format: uuid
             * @description The newest assignment of the conversation. Null for an issue.
             */
            assignment_id: string | null;
            branch: string;
            conversation: string;
            /** @description The cost of all turns. */
            cost_usd: components["schemas"]["Usd"];
            host: components["schemas"]["RepositoryHost"];
            /**
             * Format: int32
             * @description Null for an assignment.
             */
            number: number | null;
            /** Format: int32 */
            pull_number: number | null;
            /** @description `open`, `closed` or `merged`. */
            pull_state: string | null;
            pull_url: string | null;
            repository: string;
            title: string;
            /** @description Oldest first. */
            turns: components["schemas"]["IssueTurn"][];
            url: string | null;
        };
        /** @description A key with its secret, which is shown only once. */
        IssuedGatewayKey: {
            api_key: string;
            /** @description For an OpenAI or Anthropic client. Null: `GATEWAY_URL` is not set. */
            base_url: string | null;
            expires_at: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            id: string;
            name: string;
            prefix: string;
        };
        /** @description A key, which is shown only once. */
        IssuedKey: {
            api_key: string;
            expires_at: components["schemas"]["Timestamp"] | null;
            key_id: string;
        };
        /** @description The totals of each repository, by name. */
        IssueTotals: {
            items: components["schemas"]["RepositoryTotals"][];
        };
        /** @description A turn of an issue's conversation, with its last proposal. */
        IssueTurn: {
            cost_usd: components["schemas"]["Usd"];
            created_at: components["schemas"]["Timestamp"];
            /**
             * @description Its cause: `label`, `prompt`, `comment`, `review`, `checks`, `revision`, `outdated`, `redo`
             *     or `update`.
             */
            kind: string;
            /** Format: uuid */
            proposal_id: string | null;
            proposal_state: components["schemas"]["ProposalState"] | null;
            sender: string | null;
            status: components["schemas"]["TaskStatus"];
            /** Format: uuid */
            task_id: string;
        };
        /** @description A version of a workflow or an agent. Only its status can change. */
        Item: {
            created_at: components["schemas"]["Timestamp"];
            description: string | null;
            /** @description SHA-256 of the manifest, in hexadecimal. */
            digest: string;
            /** Format: uuid */
            id: string;
            /**
             * @description The name that all its versions share: owner/name.
             * @example acme/review
             */
            name: string;
            observed: components["schemas"]["Figures"];
            /**
             * Format: uuid
             * @description The user who published the version.
             */
            publisher: string | null;
            repository_url: string | null;
            status: components["schemas"]["ItemStatus"];
            status_reason: string | null;
            tags: string[];
            type: components["schemas"]["ItemType"];
            /** @example 1.2.0 */
            version: string;
        };
        /**
         * @description Whether a version can be installed.
         * @enum {string}
         */
        ItemStatus: "proposed" | "active" | "deprecated" | "yanked";
        /**
         * @description The type of an item.
         * @enum {string}
         */
        ItemType: "AGENT" | "WORKFLOW";
        /** @description The keys to rotate, by project. */
        KeysToRotate: {
            items: components["schemas"]["KeyToRotate"][];
        };
        /** @description An active key whose issuer has lost the role needed to issue it. */
        KeyToRotate: {
            /** @description The name of the agent, application or service account. */
            holder: string;
            /** @description That user's name, as in the audit log. */
            issued_by: string;
            key_id: string;
            /** @description `agent`, `application` or `service_account`. */
            kind: string;
            project: string;
            /**
             * Format: uuid
             * @description The user who issued the key.
             */
            user_id: string;
        };
        /** @description The cost of one kind of task. */
        KindCosts: {
            average_usd: components["schemas"]["Usd"];
            /** @description Percentage that failed permanently. */
            failed_percent: components["schemas"]["Usd"];
            /**
             * @description Workflow and template, as `release/test`, or the required capabilities; `any` if there are
             *     none.
             */
            kind: string;
            /** @description Median cost. */
            p50_usd: components["schemas"]["Usd"];
            /** @description 95th percentile cost. For past days, this and the median are accurate to 2.5%. */
            p95_usd: components["schemas"]["Usd"];
            /**
             * Format: int64
             * @description How many were charged for the first time on these days.
             */
            tasks: number;
            /** @description The total cost of these tasks. */
            total_usd: components["schemas"]["Usd"];
            /** @description Spend wasted on failed and recovered attempts. */
            wasted_usd: components["schemas"]["Usd"];
        };
        /** @description A document. */
        KnowledgeDocument: {
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            created_by: string | null;
            embedding_model: string | null;
            /** @description Why it cannot be embedded. */
            error: string | null;
            /** Format: uuid */
            id: string;
            /** @description Metadata that searches can filter on. */
            metadata: Record<string, never>;
            /**
             * Format: int64
             * @description The number of chunks.
             */
            passages: number;
            /** @description Identifies the document, such as a path or a URL. */
            source: string | null;
            /**
             * @description PENDING until it is embedded, then READY; FAILED when that cannot be done. Keyword search
             *     works in every state.
             */
            status: string;
            title: string;
            /** @description `external` marks untrusted input. Agents see it only while working on an untrusted task. */
            trust: components["schemas"]["Trust"];
            updated_at: components["schemas"]["Timestamp"];
        };
        /** @description A search request. */
        KnowledgeSearch: {
            /** @description Only documents whose metadata contain this. */
            filter?: Record<string, never>;
            /**
             * Format: int32
             * @description The maximum number of passages to return.
             * @default 10
             */
            max_results?: number;
            /**
             * @description A natural-language query of 1 to 2000 characters.
             * @example How do I stop all agents?
             */
            query: string;
        };
        /** @description A document with its text. */
        KnowledgeText: components["schemas"]["KnowledgeDocument"] & {
            content: string;
        };
        /** @description An agent's lease on a task. */
        Lease: {
            lease_expires_at: components["schemas"]["Timestamp"] | null;
            status: components["schemas"]["TaskStatus"];
            /** Format: uuid */
            task_id: string;
        };
        /** @description A request to extend a task's lease. */
        LeaseExtension: {
            /** Format: uuid */
            lease_token: string;
            /**
             * Format: int32
             * @default 60
             */
            seconds?: number;
        };
        /** @description A row of the ledger. */
        LedgerEntry: {
            /** Format: uuid */
            agent_id?: string | null;
            amount_usd: components["schemas"]["Usd"];
            /** Format: int32 */
            attempt?: number | null;
            /**
             * Format: uuid
             * @description The charge that this one corrects.
             */
            corrects?: string | null;
            created_at: components["schemas"]["Timestamp"];
            /**
             * Format: uuid
             * @description The requested service, if its fallback was charged.
             */
            delegated_from?: string | null;
            /** Format: uuid */
            id: string;
            /**
             * @description `settle`, `overage` and `adjustment` are charges; `hold` reserves money and `release`
             *     releases it.
             */
            kind: string;
            /** @description Its hold expired and was charged in full, and the real cost is still unknown. */
            presumed: boolean;
            /** @description The reason for the correction. */
            reason?: string | null;
            /** @description The service's name. */
            service?: string | null;
            /** Format: uuid */
            service_id: string;
            /** Format: uuid */
            task_id?: string | null;
            /** @description The usage, by unit. */
            usage?: unknown;
        };
        /** @description A single-use code. */
        LinkCode: {
            /**
             * @description Shown only once. The Telegram or Slack user who sends this code acts for the account.
             * @example 7K2M-QX4T-9RAB
             */
            code: string;
            expires_at: components["schemas"]["Timestamp"];
        };
        /** @description The token of an email link: `token_hash`, or `token` and `email`. */
        LinkRequest: {
            email?: string | null;
            token?: string | null;
            token_hash?: string | null;
            /**
             * @description The purpose of an email link.
             * @enum {string}
             */
            type: "recovery" | "invite" | "signup" | "email_change";
        };
        /** @description The totals of a campaign's table. */
        ListedCampaign: {
            /** Format: int64 */
            assignments: number;
            cost_usd: components["schemas"]["Usd"];
            /** Format: int64 */
            failed: number;
            /** Format: int64 */
            merged: number;
            name: string;
            /** Format: int64 */
            open_pull_requests: number;
            /** Format: int32 */
            runs: number;
            /** @description When its newest run started. */
            started_at: components["schemas"]["Timestamp"];
            /** @description That of its oldest open run, or else of its newest. */
            status: string;
            /** Format: int64 */
            waiting_diffs: number;
        };
        /** @description The work on an issue or an assignment. Work that follows the end of its pull request is listed separately. */
        ListedIssue: {
            /**
             * Format: uuid
             * @description The newest assignment of the conversation. Null for an issue.
             */
            assignment_id?: string | null;
            /** @description The cost of all turns. */
            cost_usd: components["schemas"]["Usd"];
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            id: string;
            /**
             * Format: int32
             * @description Null for an assignment.
             */
            number?: number | null;
            /** Format: int32 */
            pull_number?: number | null;
            pull_url?: string | null;
            repository: string;
            /**
             * @description `queued`, `working`, `needs_approval`, `in_review`, `merged`, `closed`, `no_change`,
             *     `rejected`, `failed` or `cancelled`.
             */
            state: string;
            /**
             * Format: uuid
             * @description The oldest unfinished turn, or else the last one. Before any turn, the assignment.
             */
            task_id: string;
            title: string;
            /** Format: int64 */
            turns: number;
            url?: string | null;
        };
        /**
         * @description The severity of a log line.
         * @enum {string}
         */
        LogLevel: "debug" | "info" | "warning" | "error";
        /** @description A line of a task's log. */
        LogLine: {
            /** Format: int32 */
            attempt: number;
            level: components["schemas"]["LogLevel"];
            /** @description When the server received it. */
            logged_at: components["schemas"]["Timestamp"];
            message: string;
            /**
             * Format: int32
             * @description Its position in the log, from 1.
             */
            seq: number;
        };
        /** @description A lease under which its agent has stopped working. */
        LostLease: {
            /** Format: uuid */
            lease_token: string;
        };
        /** @description The attempt that lacks the files of the previous one. */
        LostState: {
            /** Format: uuid */
            lease_token: string;
        };
        /** @description The caller. */
        Me: {
            /**
             * @description For a user without a role: the email addresses of up to three admins. Absent with open
             *     sign-up or Supabase Auth.
             */
            admins_to_ask: string[];
            email: string | null;
            /** @description Whether your account is linked to Telegram. */
            has_telegram_link: boolean;
            /** Format: uuid */
            id: string;
            /** @description Your role in the project `default`, whose admins administer the installation. */
            installation_role: string | null;
            /** @description The name of the request's project; null if you have access to none. */
            project: string | null;
            /** Format: uuid */
            project_id: string;
            /** @description Whether you may read the costs and budgets of all projects. */
            reads_all_costs: boolean;
            /** @description Whether your role may read the project's prompts and tool results. */
            reads_prompts: boolean;
            /** @description False: for a shared service you see only your project's spending, and no budget. */
            reads_shared_costs: boolean;
            /** @description `admin`, `supervisor`, `viewer` or `agent`; null for a user without a role in the project. */
            role: string | null;
        };
        /** @description The budget of each member of a project who has none of their own. */
        MemberBudget: {
            budget_usd?: components["schemas"]["Usd"] | null;
            period?: components["schemas"]["BudgetPeriod"] | null;
        };
        /** @description The role to give a member. */
        MemberRole: {
            /** @description If false, a member with another role is refused with 409. Default: true. */
            overwrite?: boolean | null;
            role: components["schemas"]["AppRole"];
        };
        /** @description A standing order to merge a campaign's pull requests when they are ready. */
        MergeOrder: {
            method: string | null;
            ordered_by: string;
            since: components["schemas"]["Timestamp"];
        };
        /** @description A campaign's standing order, and its exceptions. */
        MergeOrderResult: {
            /** @description The open pull requests that the order will not merge as they are. */
            never: components["schemas"]["NeverMerged"][];
            order: components["schemas"]["MergeOrder"] | null;
        };
        /** @description A service that the gateway can call. Prices are US dollars per million tokens. */
        Model: {
            budget_usd: components["schemas"]["Usd"] | null;
            cache_write_price: components["schemas"]["Usd"] | null;
            cached_input_price: components["schemas"]["Usd"] | null;
            created_at: components["schemas"]["Timestamp"];
            /** @description The name of its fallback. */
            fallback: string | null;
            health: components["schemas"]["ModelHealth"];
            held_usd: components["schemas"]["Usd"];
            /**
             * Format: uuid
             * @description The id of its service.
             */
            id: string;
            input_price: components["schemas"]["Usd"] | null;
            /**
             * @description Whether the model serves all names that match its pattern, each at its catalog price. The
             *     prices shown here are then the highest of those.
             */
            is_pattern: boolean;
            /** @description Kept after the model recovers. */
            last_error: string | null;
            last_error_at: components["schemas"]["Timestamp"] | null;
            /**
             * Format: int32
             * @description Null: unknown.
             */
            max_output_tokens: number | null;
            /** @description The model name that clients send to the gateway. */
            name: string;
            output_price: components["schemas"]["Usd"] | null;
            period: components["schemas"]["BudgetPeriod"];
            /** @description A warning if the prices are those of a similar name, because the catalog lacks this one. */
            price_warning: string | null;
            provider: string;
            /** @description A notice if the catalog lists the model as retired, deprecated, or retiring within 90 days. */
            retirement: string | null;
            spent_usd: components["schemas"]["Usd"];
            status: components["schemas"]["ServiceState"];
            /** @description The provider's name for it. */
            upstream: string;
        };
        /** @description A call through the gateway. */
        ModelCall: {
            /** @description The agent's name. */
            agent: string | null;
            /**
             * Format: uuid
             * @description Null for the test of a model, and for a call with a gateway key.
             */
            agent_id: string | null;
            /** Format: int32 */
            attempt: number | null;
            cost_usd: components["schemas"]["Usd"] | null;
            created_at: components["schemas"]["Timestamp"];
            /** @description The task's customer, or the header `x-devart-customer`. */
            customer: string | null;
            /** @description The reply ended at a cap that the gateway had set or lowered. */
            cut_by_cap: boolean;
            /**
             * Format: uuid
             * @description Null if no provider was called, or if none was recorded.
             */
            deployment_id: string | null;
            /** @description The provider was told to drop thinking blocks that are bound to a changed conversation. */
            dropped_thinking: boolean | null;
            /** Format: int32 */
            duration_ms: number | null;
            erased_at: components["schemas"]["Timestamp"] | null;
            error: string | null;
            /** @description The provider did not report its usage. */
            estimated: boolean;
            /**
             * @description `length` or `content_filter` if the response was cut off, `error` if the provider did not
             *     finish it, or else `tool_calls` if it asks for tools.
             *     Null for any other end, or if the end was not recorded.
             */
            finish_reason: string | null;
            /** Format: int32 */
            first_byte_ms: number | null;
            /** Format: uuid */
            id: string;
            /** @description The gateway key's name, if you may see the key. */
            key: string | null;
            /** Format: uuid */
            key_id: string | null;
            model_asked: string;
            model_used: string;
            /**
             * Format: int32
             * @description The call's number among the task's successful calls. A replay has the number of its
             *     original. Lists include it only when filtered by `task_id`.
             */
            number: number | null;
            outcome: components["schemas"]["ModelCallOutcome"];
            /** Format: int32 */
            output_cap: number | null;
            /** @description That user's email address, if you may see the key. */
            owner: string | null;
            /** @description Some of the usage has no price. */
            partly_priced: boolean;
            /** @description The call was lost, and its cost is its whole hold until an admin corrects the charge. */
            presumed: boolean;
            /** @description The deployment's provider. */
            provider: string | null;
            /**
             * Format: int64
             * @description Part of the output tokens.
             */
            reasoning_tokens: number | null;
            /** Format: uuid */
            replay_of: string | null;
            /** @description An earlier call's stored response was returned, for free. */
            replayed: boolean;
            /** @description What had changed in a request that was replayed nevertheless, such as "the system prompt". */
            request_changes: string | null;
            /** @description `chat`, `responses`, `compact`, `messages` or `embeddings`. */
            route: string;
            /**
             * Format: uuid
             * @description The service of the model that was used. Null if the model is unknown.
             */
            service_id: string | null;
            /**
             * Format: int32
             * @description The provider's HTTP status, or the gateway's if it refused the call.
             */
            status_code: number | null;
            streamed: boolean;
            /** @description From the header `x-devart-tags`. */
            tags: {
                [key: string]: string;
            } | null;
            /** Format: uuid */
            task_id: string | null;
            task_title: string | null;
            /** @description Disjoint units, such as `input_token`, `cached_input_token` and `output_token`. */
            usage: {
                [key: string]: number;
            } | null;
            /**
             * Format: uuid
             * @description The owner of a personal key.
             */
            user_id: string | null;
        };
        /**
         * @description A model call with its request and response. They are null while it runs, for a refusal, and if
         *     they were not recorded, have been deleted, or your role may not read prompts.
         */
        ModelCallDetail: components["schemas"]["ModelCall"] & {
            /**
             * Format: uuid
             * @description The charge of a lost call, for `POST /api/charges/{charge_id}/correct`. Otherwise null.
             */
            charge_id: string | null;
            /**
             * Format: int32
             * @description The number of leading messages in the request that were already part of an earlier call.
             */
            known_messages: number;
            /** @description As the client sent it. */
            request: unknown;
            /** @description In the route's non-streamed format, also for a stream. */
            response: unknown;
        };
        /**
         * @description How a model call ended.
         * @enum {string}
         */
        ModelCallOutcome: "running" | "succeeded" | "provider_error" | "interrupted" | "disconnected" | "lost" | "refused";
        /** @description One provider that serves a model. */
        ModelDeployment: {
            cooling_until: components["schemas"]["Timestamp"] | null;
            created_at: components["schemas"]["Timestamp"];
            health: components["schemas"]["ModelHealth"];
            /** Format: uuid */
            id: string;
            /** @description Whether the deployment has the model's own provider and upstream. */
            is_primary: boolean;
            /** @description Kept after the deployment recovers. */
            last_error: string | null;
            /** @description The model's name. */
            model: string;
            /** Format: uuid */
            model_id: string;
            provider: string;
            /** @description The provider's name for the model. */
            upstream: string;
            /**
             * Format: int32
             * @description New conversations are spread in proportion to the weights.
             */
            weight: number;
        };
        /**
         * @description Whether a model works, judging by its latest call.
         * @enum {string}
         */
        ModelHealth: "ok" | "untested" | "failing" | "no_provider" | "no_gateway";
        /** @description The earlier turns of a conversation, for a prompt. */
        ModelHistory: {
            /** @description Lists the `once` calls and steps of dropped turns. */
            note: string | null;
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
        /** @description The result of one small call. */
        ModelTest: {
            /**
             * Format: uuid
             * @description Null if no call was sent.
             */
            call_id: string | null;
            cost_usd: components["schemas"]["Usd"] | null;
            /** Format: int32 */
            duration_ms: number | null;
            error: string | null;
            ok: boolean;
        };
        /** @description Something that can unblock a task. */
        Mover: {
            /**
             * Format: uuid
             * @description The id of the agent or task.
             */
            id: string | null;
            /** @description The event's key. */
            key: string | null;
            /** @description `agent`, `task`, `event`, `time`, `money` or `people`. */
            kind: string;
            name: string | null;
            /** @description The task's status. */
            status: string | null;
        };
        /** @description A service and its limit, in the current window. */
        NearLimit: {
            budget_usd: components["schemas"]["Usd"];
            deferred_until: components["schemas"]["Timestamp"] | null;
            held_usd: components["schemas"]["Usd"];
            service: string;
            /** Format: uuid */
            service_id: string;
            spent_usd: components["schemas"]["Usd"];
            status: components["schemas"]["ServiceState"];
            window_end: components["schemas"]["Timestamp"] | null;
        };
        /** @description A pull request that a standing order leaves open. */
        NeverMerged: {
            reason: string;
            repository: string;
        };
        /** @description How long an access token lasts. */
        NewAccessToken: {
            /**
             * Format: int32
             * @description 900 when left out.
             */
            expires_in_seconds?: number | null;
        };
        /** @description An agent to register. */
        NewAgent: {
            /** @description The agent receives tasks whose required capabilities are all in this list. */
            capabilities?: string[];
            name: string;
            version?: string | null;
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
        /** @description A prompt for a coding agent. */
        NewAssignment: {
            /** @description The branch to change. Defaults to the rule's base, or else to the default branch. */
            base?: string | null;
            budget_usd?: components["schemas"]["Usd"] | null;
            /**
             * @description Tasks that must be DONE or SKIPPED first. An assignment among them must be merged or not
             *     needed.
             */
            depends_on?: string[] | null;
            /** @description Only runs the condition, the goal, and the script with the tests. Nothing is proposed. */
            dry_run?: boolean | null;
            /**
             * @description The text of a `devart.yml`, which counts only if the repository has none. With `none`, no
             *     commands are inferred.
             */
            environment?: string | null;
            /** @description Input files for each turn: ids from `POST /api/files`. */
            files?: string[] | null;
            /** @description A command that passes when the work is done. If it passes at the start, no model is called. */
            goal?: string | null;
            labels?: string[] | null;
            /** @description A user must approve it before its first turn. */
            needs_approval?: boolean | null;
            /** @description A search that rules the repository out by exiting with 1. It runs without `setup`. */
            only_if?: string | null;
            /** @description The text with which the pull request begins. */
            pr_body?: string | null;
            /** @description The title of the pull request and of its commit. */
            pr_title?: string | null;
            priority?: components["schemas"]["TaskPriority"] | null;
            /**
             * @description At most 100,000 bytes. It is never posted on GitHub. Without it, there must be a script,
             *     and no model is called.
             */
            prompt?: string | null;
            /** @description As `owner/name`. It needs an assignable work rule. */
            repository: string;
            /** @description Logins, or teams such as `acme/platform`. */
            reviewers?: string[] | null;
            /** @description The text of a script that makes the change before any model is called. At most 64 KiB. */
            script?: string | null;
            /** @description Defaults to the prompt's first line. */
            title?: string | null;
            /** @description The prompt has untrusted input, so each proposal needs approval whatever the rule says. */
            untrusted?: boolean | null;
        };
        /** @description A budget to create; one per scope and id. */
        NewBudget: {
            alert_thresholds?: number[];
            budget_usd: components["schemas"]["Usd"];
            /** @description The application's id of the customer, for the scope `customer`. */
            customer?: string | null;
            /** @default true */
            hard_limit?: boolean;
            period?: components["schemas"]["BudgetPeriod"];
            scope: components["schemas"]["BudgetScope"];
            /**
             * Format: uuid
             * @description Required, except for `total`, `customer`, and `project`, which defaults to the current one.
             */
            scope_id?: string | null;
            /**
             * @description Time zone in which the period resets.
             * @default UTC
             */
            time_zone?: string;
        };
        /** @description A cost that was incurred, or is known in advance. */
        NewCharge: {
            amount_usd: components["schemas"]["Usd"];
            /** @description Idempotency key. */
            idempotency_key?: string | null;
            /**
             * @description Whether the money is already spent. If true, the charge is recorded even over budget, and
             *     exceeding a limit suspends the service. If false, a charge over budget is refused. Defaults
             *     to false for versions 0.1 and 0.2 of the Python SDK, which expect that refusal.
             * @default true
             */
            spent?: boolean;
            /**
             * Format: uuid
             * @description The task it is for.
             */
            task_id?: string | null;
        };
        /** @description A configuration to apply. */
        NewConfig: {
            /** @description A document that matches `/api/config/schema`. */
            config: unknown;
            /** @description Check the document and list the changes without making them. */
            dry_run?: boolean;
            /** @description Remove or reset everything that the document omits. */
            prune?: boolean;
        };
        /** @description The data to erase in the current project. Set exactly one of the first five members. */
        NewErasure: {
            /** @description The id of a model call or a tool call, or its last 8 characters. */
            call?: string | null;
            /** @example c_42 */
            customer?: string | null;
            /** @description Keep the values of other tags that only the erased calls have. */
            keep_tags?: boolean;
            /** @description KEY=VALUE. */
            tag?: string | null;
            /** @description A task's id, or its last 8 characters. */
            task?: string | null;
            /** @description A user's email address, or the id of a removed account. */
            user_email?: string | null;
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
        /** @description A key to create. */
        NewGatewayKey: {
            /** @description The key belongs to an application instead of you. Admins only. */
            application?: boolean;
            budget_usd?: components["schemas"]["Usd"] | null;
            /** @description Read the customer from `safety_identifier`, `user` or `metadata.user_id`. For applications. */
            customer_from_request?: boolean | null;
            expires_at?: components["schemas"]["Timestamp"] | null;
            /** @description The only models that it may call. `*` matches any text. */
            models?: string[] | null;
            name: string;
            period?: components["schemas"]["BudgetPeriod"] | null;
            /** @description Default: true for an application's key, false for a personal key. */
            store_prompts?: boolean | null;
            /** @description The only tools that it may call, as `SERVER/TOOL`. `*` matches any text. */
            tools?: string[] | null;
        };
        /** @description A rule. Replaces any rule for the same repositories and event. */
        NewGithubRule: {
            /** @description For `work`: whether an assignment without untrusted input may change `.github/workflows`. */
            allows_workflows?: boolean | null;
            /** @description For `work`: whether the project's supervisors and admins may start it with a prompt. */
            assignable?: boolean | null;
            /** @description For `work`: the branch that takes the place of the default branch. */
            base?: string | null;
            /** @description For `work`: the text that comes before `devart/` in the name of each new branch. */
            branch_prefix?: string | null;
            budget_usd?: components["schemas"]["Usd"] | null;
            /** @description For `pull_request`: true lets a review fetch the repository. */
            checkout?: boolean | null;
            /**
             * @description `pull_request`, `work`, or GitHub's name for an event that devart does not handle itself,
             *     such as `push`. Add an action to match only that action: `issues.opened`.
             * @default pull_request
             */
            event?: string;
            /** @description For `work`: the label that starts it, by default `devart`. */
            label?: string | null;
            /** @description For `work`: whether the project's supervisors and admins may merge assignments' pull requests. */
            mergeable?: boolean | null;
            /** @description For `work`: false publishes proposals without approval. Policies still apply. */
            needs_approval?: boolean | null;
            priority?: components["schemas"]["TaskPriority"] | null;
            /** @description For `work`: whether a pull request opens ready for review, unless its commands did not verify it. */
            ready?: boolean | null;
            /**
             * @description `owner/name`, `owner/*` or `*`.
             * @example octocat/*
             */
            repository: string;
            /** @description The task's required capabilities. */
            required_capabilities?: string[] | null;
            /** @description For `work`: the private repositories that turns may fetch as submodules, as `owner/name`. */
            submodules?: string[] | null;
            /**
             * @description `internal` trusts authors with push access. Forks and events that others can trigger are
             *     never trusted.
             * @default external
             */
            trust?: components["schemas"]["Trust"];
            /** @description The workflow's name. Set either this or `required_capabilities`. */
            workflow?: string | null;
        };
        /** @description A grant to ask for. */
        NewGrant: {
            /**
             * Format: uuid
             * @description Null if it applies to every agent.
             */
            agent_id?: string | null;
            /** @description Within a year from now. */
            expires_at: components["schemas"]["Timestamp"];
            max_usd?: components["schemas"]["Usd"] | null;
            /** Format: int32 */
            max_uses: number;
            /** @description `*` is one word, `**` is anything: `git push origin feature/*`. */
            pattern: string;
            /** @description Shown to approvers. */
            reason?: string | null;
            /** @default command */
            subject?: components["schemas"]["ActionKind"];
        };
        /** @description A version to publish. */
        NewItem: {
            /** @description Default for a workflow: its own description. */
            description?: string | null;
            /**
             * @description A workflow as `POST /api/workflows` takes it, or an agent (docs/guides/marketplace.md). At
             *     most 200 KiB.
             */
            manifest: unknown;
            /**
             * @description owner/name, in lowercase letters, digits and `-`.
             * @example acme/review
             */
            name: string;
            repository_url?: string | null;
            /** @description Words of lowercase letters, digits and `-`. */
            tags?: string[];
            type: components["schemas"]["ItemType"];
            /**
             * @description A semantic version that was not published yet.
             * @example 1.2.0
             */
            version: string;
        };
        /** @description Whether a version can be installed from now on. */
        NewItemStatus: {
            /** @description Shown to users. */
            reason?: string | null;
            /** @description `active`, `deprecated` or `yanked`. */
            status: components["schemas"]["ItemStatus"];
        };
        /** @description A key to create. The agent's other keys stay valid until revoked. */
        NewKey: {
            expires_at?: components["schemas"]["Timestamp"] | null;
        };
        /** @description A document to add. */
        NewKnowledge: {
            /** @description Text or Markdown. The whole request is limited to 1 MiB. */
            content: string;
            /** @description An object that searches can filter on, at most 16 KiB. */
            metadata?: Record<string, never>;
            /** @description If false, a source that has other content is refused with 409. Default: true. */
            overwrite?: boolean | null;
            /**
             * Format: uuid
             * @description The id of the document to replace, which keeps its source.
             */
            replaces?: string | null;
            /** @description Identifies the document. Adding one with the same source replaces it. */
            source?: string | null;
            /** @description 1 to 500 characters. */
            title: string;
            trust?: components["schemas"]["Trust"];
        };
        /** @description A line to append. */
        NewLogLine: {
            level?: components["schemas"]["LogLevel"];
            /** @description Cut at 8,192 characters. */
            message: string;
        };
        /** @description Lines to append to a task's log. */
        NewLogLines: {
            /** Format: uuid */
            lease_token: string;
            lines: components["schemas"]["NewLogLine"][];
        };
        /** @description Gives or stops a standing order to merge. */
        NewMergeOrder: {
            /** @description Changes nothing, and returns the order that stands now. */
            dry_run?: boolean | null;
            /** @description `squash`, `merge` or `rebase`. Defaults to the first of them that each repository allows. */
            method?: string | null;
            /** @description Ends the order instead. */
            stop?: boolean | null;
        };
        /**
         * @description A model to add or change. Prices are US dollars per million tokens. Omitted fields are
         *     unchanged or, for a new model, come from the catalog.
         */
        NewModel: {
            budget_usd?: components["schemas"]["Usd"] | null;
            cache_write_price?: components["schemas"]["Usd"] | null;
            cached_input_price?: components["schemas"]["Usd"] | null;
            /** @description The name of the model to call when this one is over budget or its provider fails. */
            fallback?: string | null;
            input_price?: components["schemas"]["Usd"] | null;
            /** Format: int32 */
            max_output_tokens?: number | null;
            name: string;
            output_price?: components["schemas"]["Usd"] | null;
            period?: components["schemas"]["BudgetPeriod"] | null;
            /** @description The name of one of the gateway's providers. */
            provider?: string | null;
            /** @description The provider's name for the model. Default: `name`. */
            upstream?: string | null;
        };
        /** @description A deployment to add, or a new weight for the one with this provider and upstream. */
        NewModelDeployment: {
            /** @description The name of one of the gateway's providers. */
            provider: string;
            /**
             * @description The provider's name for the model. Defaults to the upstream of the provider's only
             *     deployment of the model, or else to the model's upstream.
             */
            upstream?: string | null;
            /**
             * Format: int32
             * @description Default: 1, or unchanged.
             */
            weight?: number | null;
        };
        /** @description A pause. */
        NewPause: {
            /** @description Shown to users and agents, and included in each refusal. */
            reason?: string | null;
        };
        /** @description Policies to test on recorded calls. */
        NewPolicyTest: {
            /** @description 1 to 100 definitions, by name. */
            policies: {
                [key: string]: components["schemas"]["PolicyDefinition"];
            };
            since?: components["schemas"]["Timestamp"] | null;
        };
        /** @description A project to create. */
        NewProject: {
            budget_usd?: components["schemas"]["Usd"] | null;
            /** @example support */
            name: string;
            period?: components["schemas"]["BudgetPeriod"] | null;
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
            schema?: Record<string, never> | null;
            /** @description The question's name among the task's steps, under which the answer is kept. */
            step: string;
            text: string;
        };
        /** @description The limits to set. One that is null or omitted is removed. */
        NewRateLimit: {
            /** Format: int64 */
            calls_in_flight?: number | null;
            /** Format: int64 */
            requests_per_minute?: number | null;
            scope: components["schemas"]["RateLimitScope"];
            /**
             * Format: uuid
             * @description For a project, the default is the current one.
             */
            scope_id?: string | null;
            /**
             * Format: int64
             * @description Not for a tool server.
             */
            tokens_per_minute?: number | null;
        };
        /** @description A folder or a remote. It must be within the git bridge's own list of folders and hosts. */
        NewRepository: {
            /** @description Defaults to the branch of its `HEAD`. */
            base?: string | null;
            /** @description An absolute path, or an HTTPS or SSH URL without a password. */
            location: string;
            /** @description `owner/name`. Defaults to `local/NAME` for a folder, and to the end of a remote's path. */
            name?: string | null;
            /** @description Sent with each push to a remote, such as `merge_request.create`. */
            push_options?: string[] | null;
        };
        /** @description New instructions. An omitted member is unchanged, and an empty text removes it. */
        NewRevision: {
            /** @description The text of a `devart.yml`, or `none`. */
            environment?: string | null;
            goal?: string | null;
            labels?: string[] | null;
            /** Format: int32 */
            max_open?: number | null;
            /** @description An addition to the prompt. */
            note?: string | null;
            only_if?: string | null;
            pr_body?: string | null;
            pr_title?: string | null;
            prompt?: string | null;
            reviewers?: string[] | null;
            /** @description The text of the script. */
            script?: string | null;
        };
        /** @description The input of a new run. */
        NewRun: {
            budget_usd?: components["schemas"]["Usd"] | null;
            /** @description The customer of the run's tasks. */
            customer?: string | null;
            /** @description As the workflow's `variables_schema` declares them; at most 256 KiB. */
            variables?: unknown;
        };
        /** @description A sandbox to create. */
        NewSandbox: {
            /** @description Allowed network destinations, as `host:port` or CIDR. All others are blocked. */
            egress?: string[];
            /** @description The image; default: the setting `sandbox_image`. */
            image?: string | null;
            /**
             * Format: uuid
             * @description With `task_id`: the task's current lease. The sandbox ends when the lease does.
             */
            lease_token?: string | null;
            resources?: components["schemas"]["SandboxResources"] | null;
            /** @description The runtime class of Kubernetes, such as `gvisor`. */
            runtime_class?: string | null;
            /**
             * Format: uuid
             * @description The task that it belongs to, which the agent must be running.
             */
            task_id?: string | null;
            /**
             * Format: int32
             * @description How long it lasts, unless it is extended. No longer than the setting `sandbox_max_seconds`.
             * @default 3600
             */
            ttl_seconds?: number | null;
        };
        /** @description A schedule to create. */
        NewSchedule: {
            budget_usd?: components["schemas"]["Usd"] | null;
            /**
             * Format: int32
             * @description How late a missed start may still run; default 3600.
             */
            catch_up_seconds?: number | null;
            /** @description Cron expression (minute, hour, day of month, month, weekday), or an alias such as `@daily`. */
            cron: string;
            /**
             * Format: int32
             * @description Maximum random delay added to each start.
             */
            jitter_seconds?: number | null;
            name: string;
            overlap?: components["schemas"]["Overlap"] | null;
            /**
             * Format: int32
             * @description The schedule pauses itself after this many consecutive failed runs. The default is 5, and 0
             *     means never.
             */
            pause_after_failures?: number | null;
            /** @description UTC when left out. */
            time_zone?: string | null;
            variables?: unknown;
            /** @description The workflow's name. */
            workflow: string;
        };
        /** @description A service to create. */
        NewService: {
            /** @description Percentages of the budget at which an alert goes out. */
            alert_thresholds?: number[];
            budget_usd?: components["schemas"]["Usd"] | null;
            description?: string | null;
            /** @default true */
            hard_limit?: boolean;
            name: string;
            period?: components["schemas"]["BudgetPeriod"];
            /**
             * Format: uuid
             * @description The fallback, used when this service is suspended or exhausted.
             */
            substitute_service_id?: string | null;
            /**
             * @description Time zone in which the period resets.
             * @default UTC
             */
            time_zone?: string;
        };
        /** @description A service account to create. */
        NewServiceAccount: {
            expires_at?: components["schemas"]["Timestamp"] | null;
            name: string;
            /** @description The account's role, which cannot be higher than your own. */
            role: components["schemas"]["AppRole"];
            /** @description The account's scopes. A viewer cannot have any. */
            scopes?: components["schemas"]["Scope"][];
        };
        /** @description A price to set; it ends the one before it. */
        NewServicePrice: {
            above_units?: components["schemas"]["Usd"] | null;
            effective_from?: components["schemas"]["Timestamp"] | null;
            /** @example input_token */
            unit: string;
            /** @description At most twelve decimals. */
            usd_per_unit: components["schemas"]["Usd"];
            usd_per_unit_above?: components["schemas"]["Usd"] | null;
        };
        /** @description A request to stop all work. */
        NewStop: {
            /** @description Shown to users and agents, and included in each refusal. */
            reason: string;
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
        /** @description A rule to add or change. */
        NewToolRule: {
            action: components["schemas"]["ToolAction"];
            /**
             * @description `SERVER/TOOL`, in which `*` matches any text.
             * @example github/create_*
             */
            pattern: string;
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
        /** @description A view to save. Replaces one with the same page and name. */
        NewView: {
            name: string;
            page: string;
            query: string;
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
        /** @description An endpoint to add. */
        NewWebhookEndpoint: {
            /**
             * @description Event types such as `task.done`, `approval.*` or `*`. The default is `*`, or `alert.*` for
             *     the format `slack`.
             */
            events?: string[] | null;
            format?: components["schemas"]["WebhookFormat"] | null;
            /** @example https://example.org/hook */
            url: string;
        };
        /** @description A graph of task templates. */
        NewWorkflow: {
            /** @description The most that each run may spend, in US dollars. */
            budget_usd?: number;
            /** @description What it is for. */
            description?: string;
            /** @description What it is called; its versions share it. */
            name: string;
            templates: {
                /** @description Makes its tasks assignments, each of which asks a coding agent for one pull request. */
                assign?: {
                    /** @description The branch to change. May contain placeholders. */
                    base?: string;
                    /** @description The most that each assignment may spend, in US dollars. */
                    budget_usd?: number;
                    /** @description Only checks the condition and the goal, and runs the script with the tests. Nothing is proposed. */
                    dry_run?: boolean;
                    /** @description The scripts for repositories without .github/devart.yml, or none to infer no commands. */
                    environment?: {
                        /** @description Patterns for the JUnit XML files that the commands write. */
                        reports?: string[];
                        /** @description Starts the services that the tests need. */
                        services?: string;
                        /** @description Installs the dependencies. */
                        setup?: string;
                        /** @description The commands that a change must pass, by name as in devart.yml, or as a list. */
                        verify?: {
                            command: string;
                            name: string;
                        }[];
                    };
                    /** @description Input files for every assignment. */
                    files?: {
                        /** @description Its bytes, instead of content. */
                        base64?: string;
                        /** @description Its text. */
                        content?: string;
                        /** @description The name of the file. */
                        name: string;
                    }[];
                    /** @description A command that passes when the work is done. It has no placeholders, and gets the run's variables in its environment. */
                    goal?: string;
                    /** @description The labels of each pull request. */
                    labels?: string[];
                    /** @description Additions to the prompt, which do not make it other work. */
                    notes?: string[];
                    /** @description A search that rules a repository out by exiting with 1. It runs without setup or a network. */
                    only_if?: string;
                    /** @description The text with which each pull request begins. */
                    pr_body?: string;
                    /** @description The title of each pull request and of its commit. */
                    pr_title?: string;
                    /** @description What the agent must do. May contain placeholders. */
                    prompt?: string;
                    /** @description One assignment for each repository that matches. */
                    repositories?: {
                        /** @description Names or patterns to leave out. */
                        except?: string[];
                        /** @description Names as owner/name, in which * matches any characters. */
                        match: string[];
                        /** @description Only repositories with this topic. */
                        topic?: string;
                    };
                    /** @description One repository, as owner/name. May contain placeholders. */
                    repository?: string;
                    /** @description The logins, or teams such as acme/platform, that are asked for a review. */
                    reviewers?: string[];
                    /** @description The text of a script that makes the change before any model is called. It has no placeholders. */
                    script?: string;
                };
                /** @description With when_exhausted compensate: the key of the template that runs then; the run fails after it. */
                compensate_with?: string;
                /** @description Limits how many tasks with this key run at once, across runs. May contain placeholders. */
                concurrency_key?: string;
                /** @description How many tasks of the concurrency key may run at once; 1 if omitted. */
                concurrency_limit?: number;
                /** @description An expression; the task is only made if it is true. */
                condition?: string;
                /** @description Keys of templates that must have ended first. */
                depends_on?: string[];
                /** @description The task's description. */
                description_template?: string;
                /** @description US dollars reserved when the task is claimed. */
                estimated_cost_usd?: number;
                /** @description An expression that gives a list: one task for each element, which is item, and its place index. */
                for_each?: string;
                /** @description Its name in this workflow, as others read it: tasks.<key>.result. */
                key: string;
                /** @description How many elements the list may have. */
                max_items?: number;
                /** @description How many of its tasks can run at once. */
                max_parallel?: number;
                /** @description How often a failed task is tried again. */
                max_retries?: number;
                /** @description How many of its tasks must succeed; all when left out. */
                min_success?: number;
                /** @description A person must approve each of its tasks before an agent may take it. */
                needs_approval?: boolean;
                /**
                 * @description Another name for when_exhausted, of which only one is given.
                 * @enum {string}
                 */
                on_failure?: "fail_run" | "skip" | "skip_cascade" | "compensate";
                /** @description What the agent is given. Each string is filled in; one that is a placeholder and nothing else becomes the value itself. */
                payload_template?: unknown;
                /**
                 * @description How urgent its tasks are.
                 * @enum {string}
                 */
                priority?: "CRITICAL" | "HIGH" | "MEDIUM" | "LOW";
                /** @description Only agents with all of these may take it. */
                required_capabilities?: string[];
                /** @description The name of the service that its work is charged to. */
                service?: string;
                /** @description The same by its id. */
                service_id?: string;
                /** @description How long an attempt may run. */
                timeout_seconds?: number;
                /** @description The task's title; {{ variables.name }} and {{ tasks.<key>.result.<field> }} are filled in. */
                title_template?: string;
                /**
                 * @description When the task fails permanently: fail the run, skip the task, skip it and its dependents, or compensate.
                 * @enum {string}
                 */
                when_exhausted?: "fail_run" | "skip" | "skip_cascade" | "compensate";
                /**
                 * @description When the condition is not true: skip it, skip it and all after it, or fail. Required if another template depends on this one; otherwise the default is skip.
                 * @enum {string}
                 */
                when_unmet?: "skip" | "skip_cascade" | "fail";
            }[];
            /** @description How long a run may take, excluding time spent awaiting approval. */
            timeout_seconds?: number;
            /** @description What variables a run takes, as JSON Schema; defaults are filled in. */
            variables_schema?: Record<string, never>;
            /** @description The next one when left out. */
            version?: number;
        };
        /** @description A schedule's next starts, if it is active. */
        NextStarts: {
            items: components["schemas"]["Timestamp"][];
        };
        /**
         * @description How a separate run of the base's tests on the change's code has ended.
         * @enum {string}
         */
        OldTests: "passed" | "failed" | "did_not_start" | "fail_on_base_too";
        /**
         * @description The action to take if the request is not decided in time. An expired request is never approved.
         * @enum {string}
         */
        OnExpiry: "reject" | "cancel";
        /** @description An assignment that is unfinished, or whose pull request is open. */
        OpenAssignment: {
            /** Format: uuid */
            id: string;
            pull_request: components["schemas"]["AssignmentPullRequest"] | null;
            /** Format: uuid */
            run_id: string | null;
            title: string;
        };
        /** @description What an attempt needs to restore a workspace. */
        OpenWorkspace: {
            /** @description The archives of the saved state, in order. */
            changes: string[];
            later_calls: components["schemas"]["UnsavedCall"][];
            path: string | null;
            /** @description Nothing was opened, because the previous runner may still save. Repeat the request soon. */
            pending: boolean;
            /** Format: int64 */
            room_bytes: number;
            /** @description For `runner`: the key with which it encrypts the secrets that it masks in archives. */
            secrets_key: string | null;
            /** @description The archives of each finished step. */
            steps: {
                [key: string]: string[];
            };
            /** @description The steps that finished before the task had this workspace. */
            unrecorded_steps: string[];
        };
        /** @description A message for a bridge. */
        OutboxRow: {
            /**
             * Format: int32
             * @description The number of delivery attempts.
             */
            attempt: number;
            created_at: components["schemas"]["Timestamp"];
            due_at?: components["schemas"]["Timestamp"] | null;
            /** Format: int64 */
            id: number;
            /** @description Messages of one topic and key are delivered in order. */
            key?: string | null;
            last_error?: string | null;
            payload?: unknown;
            /** @description `waiting`, `leased` or `buried`. */
            state: string;
            /** @example telegram.alert */
            topic: string;
        };
        /** @description Undelivered messages. */
        OutboxTopic: {
            /**
             * Format: int64
             * @description Dead letters, which wait for an admin.
             */
            buried: number;
            /** @description The error of the latest failure. Only for admins. */
            last_error: string | null;
            /** Format: int64 */
            leased: number;
            oldest_at: components["schemas"]["Timestamp"] | null;
            topic: string;
            /** Format: int64 */
            waiting: number;
        };
        /**
         * @description How a task ended.
         * @enum {string}
         */
        Outcome: "DONE" | "FAILED";
        /** @description One attempt to send a message. */
        OutgoingDelivery: {
            at: components["schemas"]["Timestamp"];
            /** Format: int32 */
            duration_ms: number;
            /** @description Why there was no response. */
            error: string | null;
            /** @description The first kilobyte of the response body. */
            response: string | null;
            /**
             * Format: int32
             * @description The HTTP status, if the endpoint responded.
             */
            status: number | null;
        };
        /** @description A task that cost far more than others of its kind. */
        Outlier: {
            cost_usd: components["schemas"]["Usd"];
            ended_at?: components["schemas"]["Timestamp"] | null;
            /** @description The caller that unflagged the task; null if its cost was corrected. */
            ended_by?: string | null;
            flagged_at: components["schemas"]["Timestamp"];
            kind: string;
            /** @description The cost above which a task is flagged. */
            most_usd: components["schemas"]["Usd"];
            reason?: string | null;
            /** Format: uuid */
            task_id: string;
            /**
             * Format: int32
             * @description The number of tasks of the same kind that it was compared with.
             */
            tasks: number;
            /** @description Null if the task was deleted. */
            title?: string | null;
            usual_usd: components["schemas"]["Usd"];
        };
        /**
         * @description An irreversible external action.
         * @enum {string}
         */
        OutsideAct: "once" | "publish" | "egress";
        /** @description A task's restrictions on external actions. */
        OutsideActs: {
            /** @description Actions that need approval first. */
            need_approval: components["schemas"]["OutsideAct"][];
        };
        /**
         * @description The action to take if the previous run has not finished.
         * @enum {string}
         */
        Overlap: "skip" | "allow" | "cancel_previous";
        /** @description The system overview. */
        Overview: {
            /** @description One entry per agent status. */
            agents: components["schemas"]["AgentCount"][];
            /** @description Currently reserved, across all services. */
            held_usd: components["schemas"]["Usd"];
            /** @description The last 24 hours, including the current hour, oldest first. */
            hours: components["schemas"]["WorkHour"][];
            /** @description The ten services that are nearest to their limits, suspended ones first. */
            limits: components["schemas"]["NearLimit"][];
            /** @description One entry per task status. */
            queue: components["schemas"]["TaskCount"][];
            /** @description Since 0:00 UTC, over all services. */
            spent_today_usd: components["schemas"]["Usd"];
            /** @description Whether everything is stopped. */
            stopped: boolean;
            /** @description Counts of your items in `GET /api/inbox`. */
            waiting: components["schemas"]["WaitingCount"][];
        };
        /** @description One page of a list. */
        Page_Agent: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /**
                 * Format: int32
                 * @description As of the last heartbeat.
                 */
                active_task_count: number;
                capabilities: string[];
                created_at: components["schemas"]["Timestamp"];
                /** Format: uuid */
                created_by: string | null;
                /** @description The status that the agent last reported. */
                detail: unknown;
                /** Format: uuid */
                id: string;
                last_heartbeat_at: components["schemas"]["Timestamp"] | null;
                name: string;
                status: components["schemas"]["AgentStatus"];
                version: string | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_AgentActivity: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /**
                 * Format: int32
                 * @description How many tasks it is running now.
                 */
                active_task_count: number;
                /** @description The latest 50 attempts at those tasks in the requested period, in order. */
                attempts: components["schemas"]["AgentAttempt"][];
                /**
                 * Format: int32
                 * @description How many of the agent's last 100 tasks are done.
                 */
                done: number;
                /**
                 * Format: int32
                 * @description How many of them failed permanently.
                 */
                failed: number;
                /** Format: uuid */
                id: string;
                /** @description Whether this agent is paused individually. */
                is_paused: boolean;
                last_heartbeat_at: components["schemas"]["Timestamp"] | null;
                name: string;
                /** @description Since 0:00 UTC. */
                spent_today_usd: components["schemas"]["Usd"];
                status: components["schemas"]["AgentStatus"];
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Alert: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                created_at: components["schemas"]["Timestamp"];
                /** Format: uuid */
                id: string;
                /** @description Alerts with the same key have the same subject. */
                key: string | null;
                /** @example budget_threshold */
                kind: string;
                /** @description The alert's data, which depends on its kind. */
                payload: unknown;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Approval: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                action: components["schemas"]["Action"] | null;
                consumed_at: components["schemas"]["Timestamp"] | null;
                cost_usd: components["schemas"]["Usd"] | null;
                created_at: components["schemas"]["Timestamp"];
                decided_at: components["schemas"]["Timestamp"] | null;
                /**
                 * @description How it was decided: `approve`, `substitute`, `reject`, `revise`, `stop` or `expire`. Null
                 *     while pending or once withdrawn.
                 */
                decision: string | null;
                /** @description Details of the request: for a budget, the service, the amount needed and the reason. */
                detail: unknown;
                /** @description SHA-256 of the exact action, in hexadecimal. Only that action can be carried out. */
                digest: string;
                /** @description The users who may approve; null if approval is not restricted to specific users. */
                eligible_people: string[] | null;
                eligible_role: components["schemas"]["AppRole"] | null;
                expires_at: components["schemas"]["Timestamp"] | null;
                /**
                 * Format: uuid
                 * @description The standing grant that approved it automatically.
                 */
                grant_id: string | null;
                /** Format: uuid */
                id: string;
                /** @description Whether a user approved their own request, as the setting `self_approval` allows. */
                is_own_request: boolean;
                /** @description The key that the agent used for the request. */
                key: string | null;
                /** @description The comment on the decision. */
                note: string | null;
                /** @description Expressions that must hold when the action is carried out. */
                preconditions: string[];
                /**
                 * Format: int32
                 * @description The number of approvals required.
                 */
                quorum: number;
                /** Format: uuid */
                requested_by: string | null;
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
                summary: string | null;
                /** @description Whether the task or its agent's action may contain untrusted input. */
                trust: components["schemas"]["Trust"];
                usable_until: components["schemas"]["Timestamp"] | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_ApprovalGrant: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /**
                 * Format: uuid
                 * @description Null if it applies to every agent.
                 */
                agent_id: string | null;
                created_at: components["schemas"]["Timestamp"];
                ended_at: components["schemas"]["Timestamp"] | null;
                expires_at: components["schemas"]["Timestamp"];
                granted_at: components["schemas"]["Timestamp"] | null;
                /** Format: uuid */
                id: string;
                max_usd: components["schemas"]["Usd"] | null;
                /** Format: int32 */
                max_uses: number;
                /** @description Pattern of the action: `*` matches one word, `**` anything. */
                pattern: string;
                reason: string | null;
                /** Format: uuid */
                requested_by: string | null;
                subject: components["schemas"]["ActionKind"];
                used_usd: components["schemas"]["Usd"];
                /** Format: int32 */
                uses: number;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_AuditEntry: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** @description `insert`, `update` or `delete`. */
                action: string;
                /** @description `agent:<id>`, `user:<id>`, `service:<id>` or `role:<name>`. */
                actor: string;
                /** @example ada@example.org */
                actor_name: string;
                after: unknown;
                at: components["schemas"]["Timestamp"];
                before: unknown;
                /** @example role viewer → admin */
                changes: string | null;
                /** Format: int64 */
                id: number;
                /** @description The name of the resource. */
                name: string;
                /** @description The names of the ids in `before` and `after`. */
                names: {
                    [key: string]: string;
                };
                project: string | null;
                /** @description The row's id, or another key that identifies it. */
                row_id: string;
                /** @example Changed member grace@example.org */
                summary: string;
                /** @example service_registry */
                table_name: string;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Budget: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** @description Percentages of the budget at which an alert goes out. */
                alert_thresholds: number[];
                budget_usd: components["schemas"]["Usd"];
                created_at: components["schemas"]["Timestamp"];
                /** @description Whether it follows the project's default for members, customers or tasks. */
                from_default: boolean;
                /** @description A hard limit refuses; a soft one only alerts. */
                hard_limit: boolean;
                held_usd: components["schemas"]["Usd"];
                /** Format: uuid */
                id: string;
                /**
                 * @description The name of the agent, key, customer or project, the run's workflow, the task's title or the
                 *     user's email address. Null if it was deleted or is not visible to you.
                 */
                name: string | null;
                period: components["schemas"]["BudgetPeriod"];
                /** @description The name of its project; null for the total. */
                project: string | null;
                scope: components["schemas"]["BudgetScope"];
                /**
                 * Format: uuid
                 * @description The id of the resource that the budget limits; the nil UUID for the total.
                 */
                scope_id: string;
                /** @description In the current window, since the budget was created. */
                spent_usd: components["schemas"]["Usd"];
                time_zone: string;
                window_end: components["schemas"]["Timestamp"] | null;
                window_start: components["schemas"]["Timestamp"];
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Erasure: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                counts: components["schemas"]["ErasureCounts"];
                created_at: components["schemas"]["Timestamp"];
                finished_at: components["schemas"]["Timestamp"] | null;
                /** Format: uuid */
                id: string;
                /** @description customer, task, call, user or tag; retention while the project's periods are applied. */
                kind: string;
                requested_by: string;
                /** @description Why it is not making progress. */
                waiting_for: string | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Forecast: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                budget_usd: components["schemas"]["Usd"] | null;
                /** @description How many of the last seven days the forecast is based on. */
                days_known: components["schemas"]["Usd"];
                exhausted_at: components["schemas"]["Timestamp"] | null;
                expected_usd: components["schemas"]["Usd"] | null;
                give_or_take_usd: components["schemas"]["Usd"] | null;
                held_usd: components["schemas"]["Usd"];
                service: string;
                /** Format: uuid */
                service_id: string;
                /** @description In the current window. */
                spent_usd: components["schemas"]["Usd"];
                status: components["schemas"]["ServiceState"];
                window_end: components["schemas"]["Timestamp"] | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_GatewayKey: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                budget_usd: components["schemas"]["Usd"] | null;
                created_at: components["schemas"]["Timestamp"];
                /** @description A model call's customer is read from the request's standard fields. */
                customer_from_request: boolean;
                expires_at: components["schemas"]["Timestamp"] | null;
                /** Format: uuid */
                id: string;
                /** @description Whether this is one of the caller's personal keys. */
                is_own: boolean;
                last_used_at: components["schemas"]["Timestamp"] | null;
                /** @description Null: all models of the project. */
                models: string[] | null;
                name: string;
                /** @description The owner's email address. */
                owner: string | null;
                period: components["schemas"]["BudgetPeriod"] | null;
                /** @description The start of its secret. */
                prefix: string;
                /** @description In its budget's period, or else in this month (UTC). */
                spent_usd: components["schemas"]["Usd"];
                status: components["schemas"]["GatewayKeyStatus"];
                store_prompts: boolean;
                /** @description Null: all tools that the project allows. */
                tools: string[] | null;
                /**
                 * Format: uuid
                 * @description Null for an application's key.
                 */
                user_id: string | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_GithubRule: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** @description For `work`: whether an assignment without untrusted input may change `.github/workflows`. */
                allows_workflows: boolean;
                /** @description For `work`: whether the project's supervisors and admins may start it with a prompt. */
                assignable: boolean;
                /** @description For `work`: the branch that takes the place of the default branch. */
                base: string | null;
                /** @description For `work`: the text that comes before `devart/` in the name of each new branch. */
                branch_prefix: string | null;
                budget_usd: components["schemas"]["Usd"] | null;
                /** @description For `pull_request`: whether a review may fetch the repository. */
                checkout: boolean;
                created_at: components["schemas"]["Timestamp"];
                /**
                 * @description GitHub's name for the event, with an action if the rule is limited to one: `issues.opened`.
                 * @example pull_request
                 */
                event: string;
                /** Format: uuid */
                id: string;
                /** @description For `work`: the label that starts it. */
                label: string | null;
                /** @description For `work`: whether the project's supervisors and admins may merge assignments' pull requests. */
                mergeable: boolean;
                /** @description For `work`: whether each proposal needs approval. */
                needs_approval: boolean;
                /** @description Priority of the task, or of the workflow's task templates that set none. */
                priority: components["schemas"]["TaskPriority"];
                /** @description For `work`: whether a pull request opens ready for review, unless its commands did not verify it. */
                ready: boolean;
                /**
                 * @description `owner/name`, `owner/*` or `*`: the most specific rule applies.
                 * @example octocat/*
                 */
                repository: string;
                /** @description Without a workflow: the task's required capabilities. */
                required_capabilities: string[] | null;
                /** @description For `work`: the private repositories that turns may fetch as submodules, as `owner/name`. */
                submodules: string[];
                /**
                 * @description `internal` trusts authors with push access. Forks and events that others can trigger are
                 *     never trusted.
                 */
                trust: components["schemas"]["Trust"];
                updated_at: components["schemas"]["Timestamp"];
                /** @description The workflow that is started. */
                workflow: string | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_InboxItem: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                approval: components["schemas"]["Approval"] | null;
                /**
                 * @description For an approval of a tool call: its tool, arguments and customer in one line.
                 * @example refund: 120, B-7001, for grace
                 */
                call: string | null;
                cost_usd: components["schemas"]["Usd"] | null;
                /** @description The decisions available to you. */
                decisions: components["schemas"]["Vote"][];
                /**
                 * Format: uuid
                 * @description The id of the approval, task, run, schedule or stop.
                 */
                id: string;
                /**
                 * @description `approval`; `task` or `run` (failed permanently); `schedule` (paused automatically); `stop`;
                 *     `starved` (no live agent can claim the task); `stuck` (the task is overdue and nothing will
                 *     advance it); or `question`.
                 */
                kind: string;
                /** @description Whether it is your own request and too few other users can approve it. */
                lacks_approvers: boolean;
                /** @description Why you cannot approve it. */
                objection: string | null;
                question: components["schemas"]["Question"] | null;
                replay_question: components["schemas"]["ReplayQuestion"] | null;
                since: components["schemas"]["Timestamp"] | null;
                snoozed_until: components["schemas"]["Timestamp"] | null;
                /** @description The task's title, or the workflow's or schedule's name. */
                title: string | null;
                trust: components["schemas"]["Trust"] | null;
                /**
                 * Format: int32
                 * @description The number of approvals so far.
                 */
                votes: number;
                /** @description The reason, as far as one is known. */
                why: string | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Item: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                created_at: components["schemas"]["Timestamp"];
                description: string | null;
                /** @description SHA-256 of the manifest, in hexadecimal. */
                digest: string;
                /** Format: uuid */
                id: string;
                /**
                 * @description The name that all its versions share: owner/name.
                 * @example acme/review
                 */
                name: string;
                observed: components["schemas"]["Figures"];
                /**
                 * Format: uuid
                 * @description The user who published the version.
                 */
                publisher: string | null;
                repository_url: string | null;
                status: components["schemas"]["ItemStatus"];
                status_reason: string | null;
                tags: string[];
                type: components["schemas"]["ItemType"];
                /** @example 1.2.0 */
                version: string;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_KindCosts: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                average_usd: components["schemas"]["Usd"];
                /** @description Percentage that failed permanently. */
                failed_percent: components["schemas"]["Usd"];
                /**
                 * @description Workflow and template, as `release/test`, or the required capabilities; `any` if there are
                 *     none.
                 */
                kind: string;
                /** @description Median cost. */
                p50_usd: components["schemas"]["Usd"];
                /** @description 95th percentile cost. For past days, this and the median are accurate to 2.5%. */
                p95_usd: components["schemas"]["Usd"];
                /**
                 * Format: int64
                 * @description How many were charged for the first time on these days.
                 */
                tasks: number;
                /** @description The total cost of these tasks. */
                total_usd: components["schemas"]["Usd"];
                /** @description Spend wasted on failed and recovered attempts. */
                wasted_usd: components["schemas"]["Usd"];
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_KnowledgeDocument: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                created_at: components["schemas"]["Timestamp"];
                /** Format: uuid */
                created_by: string | null;
                embedding_model: string | null;
                /** @description Why it cannot be embedded. */
                error: string | null;
                /** Format: uuid */
                id: string;
                /** @description Metadata that searches can filter on. */
                metadata: Record<string, never>;
                /**
                 * Format: int64
                 * @description The number of chunks.
                 */
                passages: number;
                /** @description Identifies the document, such as a path or a URL. */
                source: string | null;
                /**
                 * @description PENDING until it is embedded, then READY; FAILED when that cannot be done. Keyword search
                 *     works in every state.
                 */
                status: string;
                title: string;
                /** @description `external` marks untrusted input. Agents see it only while working on an untrusted task. */
                trust: components["schemas"]["Trust"];
                updated_at: components["schemas"]["Timestamp"];
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_LedgerEntry: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** Format: uuid */
                agent_id: string | null;
                amount_usd: components["schemas"]["Usd"];
                /** Format: int32 */
                attempt: number | null;
                /**
                 * Format: uuid
                 * @description The charge that this one corrects.
                 */
                corrects: string | null;
                created_at: components["schemas"]["Timestamp"];
                /**
                 * Format: uuid
                 * @description The requested service, if its fallback was charged.
                 */
                delegated_from: string | null;
                /** Format: uuid */
                id: string;
                /**
                 * @description `settle`, `overage` and `adjustment` are charges; `hold` reserves money and `release`
                 *     releases it.
                 */
                kind: string;
                /** @description Its hold expired and was charged in full, and the real cost is still unknown. */
                presumed: boolean;
                /** @description The reason for the correction. */
                reason: string | null;
                /** @description The service's name. */
                service: string | null;
                /** Format: uuid */
                service_id: string;
                /** Format: uuid */
                task_id: string | null;
                /** @description The usage, by unit. */
                usage: unknown;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_ListedIssue: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /**
                 * Format: uuid
                 * @description The newest assignment of the conversation. Null for an issue.
                 */
                assignment_id: string | null;
                /** @description The cost of all turns. */
                cost_usd: components["schemas"]["Usd"];
                created_at: components["schemas"]["Timestamp"];
                /** Format: uuid */
                id: string;
                /**
                 * Format: int32
                 * @description Null for an assignment.
                 */
                number: number | null;
                /** Format: int32 */
                pull_number: number | null;
                pull_url: string | null;
                repository: string;
                /**
                 * @description `queued`, `working`, `needs_approval`, `in_review`, `merged`, `closed`, `no_change`,
                 *     `rejected`, `failed` or `cancelled`.
                 */
                state: string;
                /**
                 * Format: uuid
                 * @description The oldest unfinished turn, or else the last one. Before any turn, the assignment.
                 */
                task_id: string;
                title: string;
                /** Format: int64 */
                turns: number;
                url: string | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Model: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                budget_usd: components["schemas"]["Usd"] | null;
                cache_write_price: components["schemas"]["Usd"] | null;
                cached_input_price: components["schemas"]["Usd"] | null;
                created_at: components["schemas"]["Timestamp"];
                /** @description The name of its fallback. */
                fallback: string | null;
                health: components["schemas"]["ModelHealth"];
                held_usd: components["schemas"]["Usd"];
                /**
                 * Format: uuid
                 * @description The id of its service.
                 */
                id: string;
                input_price: components["schemas"]["Usd"] | null;
                /**
                 * @description Whether the model serves all names that match its pattern, each at its catalog price. The
                 *     prices shown here are then the highest of those.
                 */
                is_pattern: boolean;
                /** @description Kept after the model recovers. */
                last_error: string | null;
                last_error_at: components["schemas"]["Timestamp"] | null;
                /**
                 * Format: int32
                 * @description Null: unknown.
                 */
                max_output_tokens: number | null;
                /** @description The model name that clients send to the gateway. */
                name: string;
                output_price: components["schemas"]["Usd"] | null;
                period: components["schemas"]["BudgetPeriod"];
                /** @description A warning if the prices are those of a similar name, because the catalog lacks this one. */
                price_warning: string | null;
                provider: string;
                /** @description A notice if the catalog lists the model as retired, deprecated, or retiring within 90 days. */
                retirement: string | null;
                spent_usd: components["schemas"]["Usd"];
                status: components["schemas"]["ServiceState"];
                /** @description The provider's name for it. */
                upstream: string;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_ModelCall: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** @description The agent's name. */
                agent: string | null;
                /**
                 * Format: uuid
                 * @description Null for the test of a model, and for a call with a gateway key.
                 */
                agent_id: string | null;
                /** Format: int32 */
                attempt: number | null;
                cost_usd: components["schemas"]["Usd"] | null;
                created_at: components["schemas"]["Timestamp"];
                /** @description The task's customer, or the header `x-devart-customer`. */
                customer: string | null;
                /** @description The reply ended at a cap that the gateway had set or lowered. */
                cut_by_cap: boolean;
                /**
                 * Format: uuid
                 * @description Null if no provider was called, or if none was recorded.
                 */
                deployment_id: string | null;
                /** @description The provider was told to drop thinking blocks that are bound to a changed conversation. */
                dropped_thinking: boolean | null;
                /** Format: int32 */
                duration_ms: number | null;
                erased_at: components["schemas"]["Timestamp"] | null;
                error: string | null;
                /** @description The provider did not report its usage. */
                estimated: boolean;
                /**
                 * @description `length` or `content_filter` if the response was cut off, `error` if the provider did not
                 *     finish it, or else `tool_calls` if it asks for tools.
                 *     Null for any other end, or if the end was not recorded.
                 */
                finish_reason: string | null;
                /** Format: int32 */
                first_byte_ms: number | null;
                /** Format: uuid */
                id: string;
                /** @description The gateway key's name, if you may see the key. */
                key: string | null;
                /** Format: uuid */
                key_id: string | null;
                model_asked: string;
                model_used: string;
                /**
                 * Format: int32
                 * @description The call's number among the task's successful calls. A replay has the number of its
                 *     original. Lists include it only when filtered by `task_id`.
                 */
                number: number | null;
                outcome: components["schemas"]["ModelCallOutcome"];
                /** Format: int32 */
                output_cap: number | null;
                /** @description That user's email address, if you may see the key. */
                owner: string | null;
                /** @description Some of the usage has no price. */
                partly_priced: boolean;
                /** @description The call was lost, and its cost is its whole hold until an admin corrects the charge. */
                presumed: boolean;
                /** @description The deployment's provider. */
                provider: string | null;
                /**
                 * Format: int64
                 * @description Part of the output tokens.
                 */
                reasoning_tokens: number | null;
                /** Format: uuid */
                replay_of: string | null;
                /** @description An earlier call's stored response was returned, for free. */
                replayed: boolean;
                /** @description What had changed in a request that was replayed nevertheless, such as "the system prompt". */
                request_changes: string | null;
                /** @description `chat`, `responses`, `compact`, `messages` or `embeddings`. */
                route: string;
                /**
                 * Format: uuid
                 * @description The service of the model that was used. Null if the model is unknown.
                 */
                service_id: string | null;
                /**
                 * Format: int32
                 * @description The provider's HTTP status, or the gateway's if it refused the call.
                 */
                status_code: number | null;
                streamed: boolean;
                /** @description From the header `x-devart-tags`. */
                tags: {
                    [key: string]: string;
                } | null;
                /** Format: uuid */
                task_id: string | null;
                task_title: string | null;
                /** @description Disjoint units, such as `input_token`, `cached_input_token` and `output_token`. */
                usage: {
                    [key: string]: number;
                } | null;
                /**
                 * Format: uuid
                 * @description The owner of a personal key.
                 */
                user_id: string | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_ModelDeployment: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                cooling_until: components["schemas"]["Timestamp"] | null;
                created_at: components["schemas"]["Timestamp"];
                health: components["schemas"]["ModelHealth"];
                /** Format: uuid */
                id: string;
                /** @description Whether the deployment has the model's own provider and upstream. */
                is_primary: boolean;
                /** @description Kept after the deployment recovers. */
                last_error: string | null;
                /** @description The model's name. */
                model: string;
                /** Format: uuid */
                model_id: string;
                provider: string;
                /** @description The provider's name for the model. */
                upstream: string;
                /**
                 * Format: int32
                 * @description New conversations are spread in proportion to the weights.
                 */
                weight: number;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_OutboxRow: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /**
                 * Format: int32
                 * @description The number of delivery attempts.
                 */
                attempt: number;
                created_at: components["schemas"]["Timestamp"];
                due_at: components["schemas"]["Timestamp"] | null;
                /** Format: int64 */
                id: number;
                /** @description Messages of one topic and key are delivered in order. */
                key: string | null;
                last_error: string | null;
                payload: unknown;
                /** @description `waiting`, `leased` or `buried`. */
                state: string;
                /** @example telegram.alert */
                topic: string;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Outlier: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                cost_usd: components["schemas"]["Usd"];
                ended_at: components["schemas"]["Timestamp"] | null;
                /** @description The caller that unflagged the task; null if its cost was corrected. */
                ended_by: string | null;
                flagged_at: components["schemas"]["Timestamp"];
                kind: string;
                /** @description The cost above which a task is flagged. */
                most_usd: components["schemas"]["Usd"];
                reason: string | null;
                /** Format: uuid */
                task_id: string;
                /**
                 * Format: int32
                 * @description The number of tasks of the same kind that it was compared with.
                 */
                tasks: number;
                /** @description Null if the task was deleted. */
                title: string | null;
                usual_usd: components["schemas"]["Usd"];
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Person: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** @example ada@example.org */
                email: string;
                /**
                 * Format: uuid
                 * @description The id of the account or the invitation.
                 */
                id: string;
                invited_until: components["schemas"]["Timestamp"] | null;
                /** @description Linked identities that can act for the account. Only for admins. */
                known_at: string[];
                last_sign_in_at: components["schemas"]["Timestamp"] | null;
                /**
                 * @description In lists, only with `with_projects`. Admins of the installation get all projects, a
                 *     project's admins the current one, and others none.
                 */
                projects: components["schemas"]["UserProject"][] | null;
                role: components["schemas"]["AppRole"] | null;
                suspended_at: components["schemas"]["Timestamp"] | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description A page of a cost report. */
        Page_ReportRow: {
            items: components["schemas"]["ReportRow"][];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            /** @description The one project that the report covers; null if it covers all. */
            only_project: string | null;
        };
        /** @description One page of a list. */
        Page_Run: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                cost_usd: components["schemas"]["Usd"] | null;
                finished_at: components["schemas"]["Timestamp"] | null;
                /**
                 * Format: uuid
                 * @description The run whose results it reuses.
                 */
                forked_from: string | null;
                /** Format: uuid */
                id: string;
                /** @description Why it ended without success. */
                reason: string | null;
                /**
                 * Format: uuid
                 * @description The schedule that started it.
                 */
                schedule_id: string | null;
                started_at: components["schemas"]["Timestamp"];
                /** Format: uuid */
                started_by: string | null;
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
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Sandbox: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** @description Its agent's name. */
                agent: string | null;
                /** Format: uuid */
                agent_id: string;
                cost_usd: components["schemas"]["Usd"];
                /** @description Allowed network destinations, as `host:port` or CIDR; empty means none. */
                egress: string[];
                ended_at: components["schemas"]["Timestamp"] | null;
                /** @description A description of its isolation, including any restrictions that are not enforced. */
                enforced: string | null;
                /**
                 * Format: int32
                 * @description The exit code of its main process, once that has ended.
                 */
                exit_code: number | null;
                expires_at: components["schemas"]["Timestamp"] | null;
                /** Format: uuid */
                id: string;
                image: string;
                /** @description The digest that `image` resolved to at the start, on a cluster. It does not change. */
                image_digest: string | null;
                namespace: string | null;
                node: string | null;
                /** @description A readable explanation of its status. */
                phase_reason: string | null;
                pod_name: string | null;
                /** @description Why devart or a user suspended or ended it. */
                reason: string | null;
                requested_at: components["schemas"]["Timestamp"];
                resources: components["schemas"]["SandboxResources"];
                /** @description The runner: `kubernetes`, or `local`, which isolates less. */
                runner: string | null;
                runtime_class: string | null;
                started_at: components["schemas"]["Timestamp"] | null;
                status: components["schemas"]["SandboxStatus"];
                /**
                 * Format: uuid
                 * @description The task that it belongs to. The sandbox ends with the task's lease.
                 */
                task_id: string | null;
                /** Format: int32 */
                ttl_seconds: number;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Schedule: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                budget_usd: components["schemas"]["Usd"] | null;
                /** Format: int32 */
                catch_up_seconds: number;
                created_at: components["schemas"]["Timestamp"];
                /** Format: uuid */
                created_by: string | null;
                /** @example 0 8 * * mon-fri */
                cron: string;
                /** Format: uuid */
                id: string;
                is_active: boolean;
                /** Format: int32 */
                jitter_seconds: number;
                name: string;
                next_at: components["schemas"]["Timestamp"] | null;
                overlap: components["schemas"]["Overlap"];
                /** Format: int32 */
                pause_after_failures: number;
                /**
                 * @description Why it cannot start the newest active version, such as a missing variable. Null in the
                 *     response to a change.
                 */
                problem: string | null;
                /** @description Why it has paused itself or, while it is active, why its last start created no run. */
                reason: string | null;
                /** @example Europe/Berlin */
                time_zone: string;
                variables: unknown;
                /** @description The workflow's name. Each start uses its newest active version. */
                workflow: string;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Service: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** @description Percentages of the budget at which an alert goes out. */
                alert_thresholds: number[];
                budget_usd: components["schemas"]["Usd"] | null;
                created_at: components["schemas"]["Timestamp"];
                /** @description The reason for the deferral. */
                deferred_reason: string | null;
                deferred_until: components["schemas"]["Timestamp"] | null;
                description: string | null;
                estimate_floor_usd: components["schemas"]["Usd"] | null;
                /** @description A hard limit refuses and suspends; a soft one only alerts. */
                hard_limit: boolean;
                held_usd: components["schemas"]["Usd"];
                /** Format: uuid */
                id: string;
                name: string;
                period: components["schemas"]["BudgetPeriod"];
                /** @description Whether projects share it. Members then see their own project's spending, and no budget. */
                shared: boolean;
                /** @description The projects that it is limited to. Shown to admins of the installation. */
                shared_with: string[] | null;
                spent_usd: components["schemas"]["Usd"];
                status: components["schemas"]["ServiceState"];
                /** Format: uuid */
                substitute_service_id: string | null;
                time_zone: string;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_ServiceAccount: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                created_at: components["schemas"]["Timestamp"];
                /** Format: uuid */
                created_by: string | null;
                /** Format: uuid */
                id: string;
                /** @description Active keys. */
                keys: components["schemas"]["AccountKey"][];
                name: string;
                /** @description Why the account or one of its keys does not work; null if all is well. */
                problem: string | null;
                /** @description The role, which limits what it can read and change. */
                role: components["schemas"]["AppRole"];
                scopes: components["schemas"]["Scope"][];
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_ServicePrice: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                above_units: components["schemas"]["Usd"] | null;
                created_at: components["schemas"]["Timestamp"];
                /** Format: uuid */
                created_by: string | null;
                effective_from: components["schemas"]["Timestamp"];
                effective_to: components["schemas"]["Timestamp"] | null;
                /** Format: uuid */
                id: string;
                /** Format: uuid */
                service_id: string;
                /** @example input_token */
                unit: string;
                usd_per_unit: components["schemas"]["Usd"];
                usd_per_unit_above: components["schemas"]["Usd"] | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_ServiceStatus: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                alert_thresholds: number[];
                budget_usd: components["schemas"]["Usd"] | null;
                created_at: components["schemas"]["Timestamp"];
                /** @description The reason for the deferral. */
                deferred_reason: string | null;
                deferred_until: components["schemas"]["Timestamp"] | null;
                description: string | null;
                estimate_floor_usd: components["schemas"]["Usd"] | null;
                hard_limit: boolean;
                held_usd: components["schemas"]["Usd"];
                /** Format: uuid */
                id: string;
                name: string;
                period: components["schemas"]["BudgetPeriod"];
                remaining_usd: components["schemas"]["Usd"] | null;
                /** @description Whether projects share it. Members then see their own project's spending, and no budget. */
                shared: boolean;
                /** @description The projects that it is limited to. Shown to admins of the installation. */
                shared_with: string[] | null;
                spent_usd: components["schemas"]["Usd"];
                status: components["schemas"]["ServiceState"];
                substitute_name: string | null;
                /** Format: uuid */
                substitute_service_id: string | null;
                time_zone: string;
                used_percent: components["schemas"]["Usd"] | null;
                window_end: components["schemas"]["Timestamp"] | null;
                window_start: components["schemas"]["Timestamp"];
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Setting: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** @description The default; null for a setting of an older version. */
                default_value: unknown;
                description: string;
                key: string;
                /** @description The JSON Schema of the value. */
                schema: unknown;
                /**
                 * @description The unit of a numeric value.
                 * @example seconds
                 */
                unit: string | null;
                updated_at: components["schemas"]["Timestamp"] | null;
                /**
                 * Format: uuid
                 * @description The user who set the value; null if an operator set it, or if it is the default.
                 */
                updated_by: string | null;
                value: unknown;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Start: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                at: components["schemas"]["Timestamp"];
                planned_at: components["schemas"]["Timestamp"];
                /** @description Why nothing was started. */
                reason: string | null;
                /** Format: uuid */
                run_id: string | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Step: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /**
                 * Format: int32
                 * @description The task's attempt in which it last began.
                 */
                attempt: number;
                cost_usd: components["schemas"]["Usd"] | null;
                /** @description pure, idempotent or once; `wait`: the outcome of a wait. */
                effect: string;
                error: string | null;
                finished_at: components["schemas"]["Timestamp"] | null;
                /** Format: uuid */
                hold_id: string | null;
                key: string;
                result: unknown;
                started_at: components["schemas"]["Timestamp"];
                /** @description RUNNING, DONE or FAILED; ASKED while a user decides whether it may run, then ALLOWED. */
                status: string;
                /**
                 * Format: int32
                 * @description How many times it started.
                 */
                tries: number;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Task: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /**
                 * Format: uuid
                 * @description The agent that holds the task, or held it last.
                 */
                agent_id: string | null;
                /**
                 * Format: int32
                 * @description How many times the task was claimed.
                 */
                attempt: number;
                claimed_at: components["schemas"]["Timestamp"] | null;
                /** @description Tasks of a project with the same key share a limit on how many run at once. */
                concurrency_key: string | null;
                /**
                 * Format: int32
                 * @description The most tasks of that key that run at once.
                 */
                concurrency_limit: number | null;
                /** @description The conversation of which the task is a turn. */
                conversation: string | null;
                created_at: components["schemas"]["Timestamp"];
                /** Format: uuid */
                created_by: string | null;
                /** @description The application's own id of the customer. */
                customer: string | null;
                description: string | null;
                estimated_cost_usd: components["schemas"]["Usd"] | null;
                finished_at: components["schemas"]["Timestamp"] | null;
                /** Format: uuid */
                id: string;
                /** @description Whether the task is flagged for costing far more than others of its kind. */
                is_flagged: boolean;
                /** @description For a turn: whether an edit or a regeneration has replaced it. */
                is_replaced: boolean | null;
                kind: components["schemas"]["TaskKind"];
                last_error: string | null;
                lease_expires_at: components["schemas"]["Timestamp"] | null;
                /** Format: int32 */
                max_retries: number;
                /** Format: uuid */
                parent_task_id: string | null;
                payload: unknown;
                priority: components["schemas"]["TaskPriority"];
                /**
                 * Format: uuid
                 * @description The task that this one repeats.
                 */
                replay_of: string | null;
                /** @description For an external task: the single repository that it comes from. */
                repository: string | null;
                required_capabilities: string[];
                result: unknown;
                /** Format: int32 */
                retry_count: number;
                run_at: components["schemas"]["Timestamp"] | null;
                /** Format: uuid */
                service_id: string | null;
                status: components["schemas"]["TaskStatus"];
                /** Format: uuid */
                template_id: string | null;
                /**
                 * Format: int32
                 * @description How long an attempt may run, regardless of heartbeats.
                 */
                timeout_seconds: number | null;
                title: string;
                /** @description The trace that the task belongs to (W3C Trace Context). */
                traceparent: string | null;
                trust: components["schemas"]["Trust"];
                /**
                 * @description What an AWAITING_APPROVAL or WAITING task waits for: `people`, `money`, `event`, `time`,
                 *     `children` or `question`.
                 */
                waits_for: string | null;
                /** @description The outcome of its last wait, if it waited. */
                wake: unknown;
                /** Format: uuid */
                workflow_run_id: string | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Template: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** @description What its assignments ask for, as in the definition. Null for ordinary tasks. */
                assign: unknown;
                compensate_with: string | null;
                /** @description The concurrency key of its tasks, which may contain placeholders. */
                concurrency_key: string | null;
                /** Format: int32 */
                concurrency_limit: number | null;
                condition: string | null;
                depends_on: string[];
                description_template: string | null;
                estimated_cost_usd: components["schemas"]["Usd"] | null;
                /** @description An expression that returns a list. One task is created for each element. */
                for_each: string | null;
                /** Format: uuid */
                id: string;
                key: string;
                /**
                 * Format: int32
                 * @description Depth in the dependency graph.
                 */
                level: number;
                /** Format: int32 */
                max_items: number | null;
                /** Format: int32 */
                max_parallel: number | null;
                /** Format: int32 */
                max_retries: number;
                /** Format: int32 */
                min_success: number | null;
                needs_approval: boolean;
                payload_template: unknown;
                /**
                 * Format: int32
                 * @description Position in dependency order, from 0.
                 */
                position: number;
                priority: components["schemas"]["TaskPriority"] | null;
                required_capabilities: string[];
                /** Format: uuid */
                service_id: string | null;
                /** Format: int32 */
                timeout_seconds: number | null;
                title_template: string;
                /**
                 * @description The action to take when its task fails permanently: fail_run, skip, skip_cascade or
                 *     compensate.
                 */
                when_exhausted: string;
                /** @description The action to take when the condition is not met: skip, skip_cascade or fail. */
                when_unmet: string;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_ToolCall: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** Format: uuid */
                agent_id: string | null;
                /** Format: uuid */
                approval_id: string | null;
                /** @description `customer` if the approval is the customer's confirmation. Null for agents. */
                approver: string | null;
                /** @description JSON text. */
                arguments: string | null;
                /** Format: int32 */
                attempt: number | null;
                cost_usd: components["schemas"]["Usd"] | null;
                created_at: components["schemas"]["Timestamp"];
                /** @description The caller that answered the confirmation: `customer`, `service:ID` or `user:ID`. */
                decided_by: string | null;
                /** @description Present if a policy denied the call. */
                denied: boolean;
                effect: components["schemas"]["StepEffect"];
                error: string | null;
                finished_at: components["schemas"]["Timestamp"] | null;
                /** @description `arguments` with the defaults that it omits, if any. */
                full_arguments: string | null;
                /** Format: uuid */
                id: string;
                /**
                 * Format: uuid
                 * @description The gateway key that made the call.
                 */
                key_id: string | null;
                outcome: components["schemas"]["ToolCallOutcome"];
                /** @description The policies that asked about the call or denied it. */
                policies: components["schemas"]["ToolCallPolicy"][] | null;
                /** Format: uuid */
                replay_of: string | null;
                /** @description The tool did not run; the outcome is that of `replay_of`. */
                replayed: boolean;
                /** @description JSON text. From a tool server, it is MCP's `CallToolResult`. */
                result: string | null;
                /** @description Null for a function tool. */
                server: string | null;
                /** Format: uuid */
                task_id: string | null;
                tool: string;
                /** @description The list cut `arguments`, `full_arguments` or `result` at 4,000 characters. */
                truncated: boolean;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_ToolConnection: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /** @description `shared`, `user` or `customer`. */
                account: string;
                connected_at: components["schemas"]["Timestamp"] | null;
                /** Format: uuid */
                id: string;
                /** @description The user's email address, or the customer. */
                owner: string | null;
                server: string;
                /**
                 * @description `connected`, `requested` before the first consent, `expired` if it needs a new one, or
                 *     `failing` after three requests in a row got no token that the server accepts.
                 */
                status: string;
                /** Format: uuid */
                user_id: string | null;
                /** Format: int64 */
                waiting_tasks: number;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Usage: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                agent: string | null;
                /** Format: uuid */
                agent_id: string | null;
                /**
                 * Format: int64
                 * @description How many calls were settled.
                 */
                calls: number;
                /**
                 * Format: date
                 * @description The day, in UTC.
                 * @example 2026-01-31
                 */
                day: string | null;
                kind: string | null;
                /** Format: double */
                quantity: number | null;
                service: string | null;
                /** Format: uuid */
                service_id: string | null;
                spent_usd: components["schemas"]["Usd"];
                /** @description Null if the row reports money, not usage. */
                unit: string | null;
                workflow: string | null;
                /** Format: uuid */
                workflow_id: string | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Waste: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                kind: string;
                /** Format: int64 */
                tasks: number;
                total_usd: components["schemas"]["Usd"];
                wasted_percent: components["schemas"]["Usd"];
                wasted_usd: components["schemas"]["Usd"];
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_WebhookDelivery: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                /**
                 * @description The action that the event reports.
                 * @example opened
                 */
                action: string | null;
                /** @description The sender's ID for the delivery. */
                delivery_id: string;
                /** @example pull_request */
                event: string;
                /** Format: uuid */
                id: string;
                /** Format: int32 */
                pull_number: number | null;
                /** @description Why it was ignored, or not handled according to its repository's rule. */
                reason: string | null;
                received_at: components["schemas"]["Timestamp"];
                redelivery_asked_at: components["schemas"]["Timestamp"] | null;
                /** @example octocat/hello-world */
                repository: string | null;
                /** @example github */
                source: string;
                /** @description `accepted` or `ignored`. */
                status: string;
                /** @description The event's subject, if a task can be created from it. */
                subject: string | null;
                /**
                 * Format: uuid
                 * @description The task that was created from it.
                 */
                task_id: string | null;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_WebhookMessage: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                created_at: components["schemas"]["Timestamp"];
                /** @description The event's data, without the project, link and alert sentence that are added when sending. */
                data: unknown;
                /** @description The latest 20, newest first. */
                deliveries: components["schemas"]["OutgoingDelivery"][];
                /**
                 * Format: uuid
                 * @description The header `webhook-id`.
                 */
                id: string;
                next_attempt_at: components["schemas"]["Timestamp"] | null;
                status: components["schemas"]["WebhookMessageStatus"];
                type: string;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description One page of a list. */
        Page_Workflow: {
            /** @description At most `limit` items; fewer if they are large. */
            items: {
                created_at: components["schemas"]["Timestamp"];
                /** Format: uuid */
                created_by: string | null;
                /** @description The original definition. */
                definition: unknown;
                description: string | null;
                /** Format: uuid */
                id: string;
                /** @description Whether it can be started. */
                is_active: boolean;
                name: string;
                /**
                 * Format: int32
                 * @description Timeout of a run, excluding time spent waiting for approval.
                 */
                timeout_seconds: number | null;
                /** @description The JSON Schema of a run's variables. */
                variables_schema: unknown;
                /** Format: int32 */
                version: number;
            }[];
            /** @description Pass it as `cursor` for the next page; null on the last one. */
            next_cursor: string | null;
            search: components["schemas"]["SearchReport"] | null;
        };
        /** @description Maintenance: retries, leases, schedules and rollups. */
        PeriodicWork: {
            /**
             * Format: int64
             * @description The number of items that failed and will be retried.
             */
            put_off: number;
            /**
             * Format: double
             * @description Time since the last complete run.
             */
            seconds_since_success: number;
        };
        /** @description A user with an account or an invitation. */
        Person: {
            /** @example ada@example.org */
            email: string;
            /**
             * Format: uuid
             * @description The id of the account or the invitation.
             */
            id: string;
            invited_until: components["schemas"]["Timestamp"] | null;
            /** @description Linked identities that can act for the account. Only for admins. */
            known_at: string[];
            last_sign_in_at: components["schemas"]["Timestamp"] | null;
            /**
             * @description In lists, only with `with_projects`. Admins of the installation get all projects, a
             *     project's admins the current one, and others none.
             */
            projects: components["schemas"]["UserProject"][] | null;
            role: components["schemas"]["AppRole"] | null;
            suspended_at: components["schemas"]["Timestamp"] | null;
        };
        /** @description A user's role. */
        PersonRole: {
            role: components["schemas"]["AppRole"] | null;
        };
        /** @description A period in which a task had one status: an attempt if it was IN_PROGRESS, otherwise a wait. */
        Phase: {
            /** @description The agent's name. */
            agent: string | null;
            /** Format: uuid */
            agent_id: string | null;
            /** Format: int32 */
            attempt: number;
            /** @description The message recorded when it began, such as an error. */
            detail: unknown;
            held_usd: components["schemas"]["Usd"] | null;
            /**
             * Format: int64
             * @description The id of the event that began the phase.
             */
            id: number;
            since: components["schemas"]["Timestamp"];
            spent_usd: components["schemas"]["Usd"] | null;
            status: components["schemas"]["TaskStatus"];
            until: components["schemas"]["Timestamp"] | null;
        };
        /** @description All policies of the project, by name. */
        Policies: {
            items: components["schemas"]["Policy"][];
        };
        /** @description A policy of the project. */
        Policy: {
            created_at: components["schemas"]["Timestamp"];
            definition: components["schemas"]["PolicyDefinition"];
            name: string;
            updated_at: components["schemas"]["Timestamp"];
        };
        /**
         * @description What happens to a call for which a policy does not hold.
         * @enum {string}
         */
        PolicyAction: "ask" | "deny";
        /** @description The count of a total for one value of `per`, in the current period. */
        PolicyCount: {
            /**
             * Format: int64
             * @description How many counts of this policy match, including those beyond `limit`.
             */
            counts: number;
            /** @description False if the total has no `per`. */
            has_value: boolean;
            /** Format: uuid */
            id: string;
            /**
             * Format: double
             * @description If `max` is an expression, its value for the latest call. Hidden as `used` is.
             */
            max: number | null;
            /** @description The name of its policy, which may have been deleted. */
            policy: string;
            resets_at: components["schemas"]["Timestamp"] | null;
            /**
             * Format: double
             * @description Null if it depends on results, and the caller may not read prompts.
             */
            used: number | null;
            /** @description The value of `per`. Null if the caller may not read prompts, or the value is not stored. */
            value: string | null;
        };
        /** @description The highest counts of each policy. */
        PolicyCounts: {
            items: components["schemas"]["PolicyCount"][];
        };
        /** @description A condition on tool calls. It needs `require`, `total` or both. */
        PolicyDefinition: {
            else: components["schemas"]["PolicyAction"];
            /** @description All that the model is told of a denial. */
            message?: string;
            /** @description Those of `tools` that nearly match a known tool, but are not misspelled. */
            new_tools?: string[];
            /**
             * Format: int32
             * @description The number of approvals that `ask` needs.
             */
            quorum?: number;
            /** @description Anything but true, including an error, takes `else`. */
            require?: components["schemas"]["PolicyExpression"];
            /**
             * @description Patterns in which `*` matches any text. `SERVER/TOOL` is a tool server's, a name without a
             *     slash is a function tool, and `*` alone is every tool.
             * @example [
             *       "refund"
             *     ]
             */
            tools: string[];
            total?: components["schemas"]["PolicyTotal"];
            /** @description Named expressions for the other fields. */
            with?: {
                [key: string]: components["schemas"]["PolicyExpression"];
            };
        };
        /** @description The context of a request of policies. Its lists are empty unless the request is pending. */
        PolicyEvidence: {
            /** @description The customer's last three messages, oldest first. Requires the right to read prompts. */
            messages: string[];
            other_totals: components["schemas"]["PolicyEvidenceTotal"][];
            /** @description Requires the right to read prompts. */
            values: components["schemas"]["PolicyEvidenceValue"][];
        };
        /** @description The total of a policy that covers the call and does not ask. See `ApprovalPolicy`. */
        PolicyEvidenceTotal: {
            /** Format: double */
            amount: number;
            /** Format: double */
            max: number | null;
            name: string;
            resets_at: components["schemas"]["Timestamp"] | null;
            /** Format: double */
            used: number;
            value: string | null;
        };
        /** @description A value of `with` in a policy that covers the call. */
        PolicyEvidenceValue: {
            name: string;
            policy: string;
            /** @description JSON text, cut at 2,000 characters. */
            value: string;
        };
        /** @description A recorded call that a policy would ask about or deny. */
        PolicyExample: {
            /** @description JSON text, cut at 500 characters. */
            arguments: string | null;
            at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            call_id: string;
            reason: string;
            /** Format: uuid */
            task_id: string | null;
            /** @description `SERVER/TOOL`, or the name of a function tool. */
            tool: string;
        };
        /** @description An expression such as `0 < args.dollars <= 50`, or a constant. */
        PolicyExpression: string | number | boolean;
        /** @description The values that a policy could read for one call. */
        PolicyFacts: {
            /**
             * @description Null if no matching tool was called in the last 30 days. `results` has only the latest result
             *     of each tool.
             */
            facts: {
                [key: string]: unknown;
            } | null;
        };
        /**
         * @description How often the counts of a total reset. With `none`, the default, they never do.
         * @enum {string}
         */
        PolicyPeriod: "day" | "week" | "month" | "none";
        /** @description The counts to reset. Give exactly one member. */
        PolicyReset: {
            /** @description All counts of the policy. */
            all?: boolean;
            /** Format: uuid */
            count_id?: string | null;
            /** @description The count with this value of `per`. */
            per?: string | null;
        };
        /** @description The result of a reset. */
        PolicyResetOutcome: {
            /**
             * Format: int32
             * @description The number of counts that were reset.
             */
            reset: number;
        };
        /** @description What policies would have done with the calls that the test has read so far. */
        PolicyTest: {
            /**
             * Format: int64
             * @description Matching calls for which every policy holds.
             */
            allowed: number;
            /**
             * Format: int64
             * @description Calls that a policy would ask about, and none would deny.
             */
            asked: number;
            /**
             * Format: int64
             * @description Calls that a policy would deny.
             */
            denied: number;
            /** @description Until it is true, continue the test. */
            done: boolean;
            /** Format: uuid */
            id: string;
            policies: components["schemas"]["TestedPolicy"][];
            /**
             * Format: int64
             * @description The number of records read so far.
             */
            read: number;
            /**
             * Format: int64
             * @description The number of records to read.
             */
            recorded: number;
            /**
             * Format: int64
             * @description Matching calls whose arguments are not stored.
             */
            skipped: number;
            /** @description Empty until the test is done. */
            warnings: components["schemas"]["PolicyWarning"][];
        };
        /** @description A limit across calls: `sum` may reach `max` for each value of `per`. */
        PolicyTotal: {
            max: components["schemas"]["PolicyExpression"];
            /** @description Without it, the project has one count. */
            per?: components["schemas"]["PolicyExpression"];
            period?: components["schemas"]["PolicyPeriod"];
            /** @description The amount of one call; 1 when left out. */
            sum?: components["schemas"]["PolicyExpression"];
            /**
             * @description The time zone of the period; UTC when left out.
             * @example Europe/Berlin
             */
            time_zone?: string;
        };
        /** @description A sign that a valid policy does not do what its author expects. */
        PolicyWarning: {
            message: string;
            policy: string;
        };
        /** @description The warnings about the project's policies. */
        PolicyWarnings: {
            items: components["schemas"]["PolicyWarning"][];
        };
        /** @description A price that differed from the catalog's, per million tokens or per thousand searches. */
        PriceChange: {
            /** @description An admin set the old price, so it is kept. */
            is_override: boolean;
            model: string;
            new_price: components["schemas"]["Usd"];
            old_price: components["schemas"]["Usd"] | null;
            unit: string;
        };
        /** @description The prices that differed from the catalog's. */
        PriceChanges: {
            items: components["schemas"]["PriceChange"][];
        };
        /** @description A price correction. Omitted fields are unchanged. */
        PriceCorrection: {
            above_units?: components["schemas"]["Usd"] | null;
            effective_from?: components["schemas"]["Timestamp"] | null;
            usd_per_unit?: components["schemas"]["Usd"] | null;
            usd_per_unit_above?: components["schemas"]["Usd"] | null;
        };
        /** @description A request to end a price. */
        PriceEnd: {
            effective_to?: components["schemas"]["Timestamp"] | null;
        };
        /** @description A request to copy the catalog's prices to all models. */
        PriceUpdate: {
            /**
             * @description Newer entries to load first, with the columns of `devart.model_catalog`, or the providers
             *     in the JSON of genai-prices.
             */
            catalog?: unknown[] | null;
            /** @description Only list the differences. */
            dry_run?: boolean;
        };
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
            field: string | null;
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
        /** @description A team's space in the installation. */
        Project: {
            archived_at: components["schemas"]["Timestamp"] | null;
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            id: string;
            /** @example support */
            name: string;
            /** @description The lowest role that may read prompts and tool results. */
            prompt_role: components["schemas"]["AppRole"];
            role: components["schemas"]["AppRole"] | null;
        };
        /** @description Changes to a project. Omitted fields are unchanged. */
        ProjectChanges: {
            /** @description An archived project keeps its history and accepts no new work. */
            archived?: boolean | null;
            /** @description A new name. Clients that name the project must use it from then on. */
            name?: string | null;
            prompt_role?: components["schemas"]["AppRole"] | null;
        };
        /** @description A user with a role in a project. */
        ProjectMember: {
            email: string;
            /** @description Whether a group of the identity provider granted the role. */
            from_group: boolean;
            role: components["schemas"]["AppRole"];
            /**
             * Format: uuid
             * @description Null until a confirmed account has the address.
             */
            user_id: string | null;
        };
        /** @description The members of a project, by email address. */
        ProjectMembers: {
            items: components["schemas"]["ProjectMember"][];
        };
        /** @description The caller's projects. */
        Projects: {
            items: components["schemas"]["Project"][];
        };
        /** @description A stored change to a repository. */
        Proposal: {
            /** Format: int64 */
            additions: number;
            /** Format: uuid */
            approval_id: string | null;
            /** @description The agent's summary. */
            body: string;
            /** @description The paths that differ from the proposal that it revises. Null if it revises none. */
            changed_paths: string[] | null;
            /** @description Whether it changes a file in `.github/workflows`. */
            changes_workflows: boolean;
            commit: string | null;
            /** @description The commit's whole message, if the agent wrote one. */
            commit_message: string | null;
            /** @description The cost of its turn. */
            cost_usd: components["schemas"]["Usd"];
            created_at: components["schemas"]["Timestamp"];
            /** Format: int64 */
            deletions: number;
            /** @description The SHA-256 of the change and its texts. */
            digest: string;
            /** @description The paths that the pull request changed before this merge, and no longer does. */
            dropped_paths: string[];
            /**
             * Format: uuid
             * @description The user who last edited the texts. The nil UUID stands for an operator.
             */
            edited_by: string | null;
            /** @description Why it was not published. */
            error: string | null;
            /** @description The diff against GitHub's parent. Null until the bridge has derived it. */
            files: components["schemas"]["DiffFile"][] | null;
            /** Format: uuid */
            id: string;
            issue: components["schemas"]["Issue"];
            /** @description The message of the first turn. */
            issue_text: string | null;
            /** @description The labels that the pull request gets. */
            labels: string[];
            /**
             * @description New files and folders of the agent that are not proposed, also those of the proposals that
             *     it revises.
             */
            left_out: string[];
            /** @description Who has made the change: `script`, `agent` or `both`. */
            made_by: string;
            /** @description The base's commit that it merges. `files` are then relative to that commit. */
            merge_commit: string | null;
            /** @description The message of its turn. */
            message: string | null;
            /** @description The models that its turn and the earlier ones have called. */
            models: string[];
            opens_pull_request: boolean;
            parent: string;
            /**
             * Format: uuid
             * @description The task's file with the agent's own patch.
             */
            patch_file_id: string | null;
            /** @description The title that the pull request gets. Without it, a new pull request gets `title`. */
            pull_request_title: string | null;
            /** @description Posted where the request was made, unless it is the text of a new pull request. */
            reply: string | null;
            /**
             * @description The messages that it answers: those of the turns since the last proposal that users could
             *     review, oldest first. The first turn's is `issue_text` instead.
             */
            requests: string[];
            /** @description The users and teams that are asked for a review. */
            reviewers: string[];
            state: components["schemas"]["ProposalState"];
            /** Format: uuid */
            task_id: string;
            title: string;
            /** @description The id of the proposed tree. */
            tree: string;
            verification: components["schemas"]["Verification"];
        };
        /** @description New texts for a pending proposal. An omitted text is unchanged. */
        ProposalEdit: {
            /** @description Also replaces a reply that equals the old body. */
            body?: string | null;
            commit_message?: string | null;
            /** @description The digest of the proposal that was read. */
            digest: string;
            /** @description An empty text removes the reply. */
            reply?: string | null;
            /** @description Replaces `pull_request_title` if the proposal has one, and otherwise `title`. */
            title?: string | null;
        };
        /**
         * @description The first three states are open. A later turn continues a returned or outdated proposal. A dry
         *     run ends with a previewed one. A checked one only gave a verdict on a published commit.
         * @enum {string}
         */
        ProposalState: "inspecting" | "pending" | "publishing" | "published" | "returned" | "outdated" | "rejected" | "refused" | "withdrawn" | "previewed" | "checked";
        /** @description A changed path. A deletion has no mode and no blob. */
        ProposedFile: {
            blob?: string | null;
            /** @example 100644 */
            mode?: string | null;
            path: string;
        };
        /** @description The sign-in providers. */
        Providers: {
            email: boolean;
            github: boolean;
            oidc: boolean;
        };
        /** @description A public key on the P-256 curve. */
        PublishedKey: {
            /** @example ES256 */
            alg: string;
            /** @example P-256 */
            crv: string;
            /** @description The key ID used in tokens. */
            kid: string;
            /** @example EC */
            kty: string;
            /** @example sig */
            use: string;
            x: string;
            y: string;
        };
        /** @description The keys that verify this API's tokens. */
        PublishedKeys: {
            /** @description The first key signs new tokens. Empty when tokens are signed with a secret. */
            keys: components["schemas"]["PublishedKey"][];
        };
        /** @description The pull request that a task is about. */
        PullRequest: {
            author: string | null;
            /** @description The base branch. */
            base_ref: string | null;
            /** @description Why the files could not be fetched. */
            failure: string | null;
            /** @description Null if the files have not been or cannot be fetched from GitHub. */
            files: components["schemas"]["ChangedFile"][] | null;
            /** @description The head branch. */
            head_ref: string | null;
            /** @description The commit that the task is about. */
            head_sha: string;
            /** @description Whether there are more files, or longer patches, than are kept. */
            is_truncated: boolean;
            /** Format: int32 */
            pull_number: number;
            /** @example octocat/hello-world */
            repository: string;
            /** @description The latest 50 posts by devart, oldest first. */
            said: components["schemas"]["SaidToGithub"][];
            title: string | null;
            url: string | null;
        };
        /** @description Feedback for a pull request: a comment, a review, a check status, or several of them. */
        PullRequestFeedback: {
            /**
             * @description Post only if exactly this content was approved, using up the approval. Otherwise the
             *     response is 409 with the `action` to request at `/api/approvals`, with the subject
             *     `publish`.
             * @example false
             */
            approved?: boolean;
            check?: components["schemas"]["FeedbackCheck"] | null;
            comment?: components["schemas"]["FeedbackComment"] | null;
            /**
             * Format: uuid
             * @description Required with `task_id` if the caller is an agent. A task token implies both.
             */
            lease_token?: string | null;
            /**
             * Format: int32
             * @description Defaults to the task's pull request.
             */
            pull_number?: number | null;
            /**
             * @description Defaults to the task's repository.
             * @example octocat/hello-world
             */
            repository?: string | null;
            review?: components["schemas"]["FeedbackReview"] | null;
            /**
             * Format: uuid
             * @description The posting task. An agent must be running it, and can post only to its pull request.
             */
            task_id?: string | null;
        };
        /** @enum {string} */
        PullState: "open" | "closed" | "merged";
        /** @description An open question. */
        Question: {
            /** @description The tool's exact arguments. */
            arguments: unknown;
            connection: components["schemas"]["AskedConnection"] | null;
            expires_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            id: string;
            /**
             * @description `question`, `approval` to confirm a tool call with true or false, or `connection`, which is
             *     answered by connecting an account and declined with false.
             */
            kind: string;
            /** @description The JSON Schema of the answer. Without one, the answer is a string. */
            schema: unknown;
            /** Format: uuid */
            task_id: string;
            text: string;
            /** @description The tool of an approval. */
            tool: string | null;
        };
        /** @description The answer to a question. */
        QuestionAnswer: {
            /** @description At most 64 KiB. */
            answer: unknown;
        };
        /**
         * @description Limits and their usage. A null limit is unlimited. Usage is null without a limit, or if it
         *     includes projects whose costs the caller may not read.
         */
        RateLimit: {
            /** Format: int64 */
            calls_in_flight: number | null;
            /** Format: int64 */
            calls_running: number | null;
            /** @description For a deployment, `MODEL@PROVIDER`. */
            name: string;
            /** Format: int64 */
            requests_per_minute: number | null;
            /**
             * Format: int64
             * @description In the last minute.
             */
            requests_used: number | null;
            scope: components["schemas"]["RateLimitScope"];
            /** Format: uuid */
            scope_id: string;
            /** Format: int64 */
            tokens_per_minute: number | null;
            /**
             * Format: int64
             * @description In the last minute, with estimates for running calls.
             */
            tokens_used: number | null;
        };
        /** @description All rate limits that the caller may see. */
        RateLimits: {
            items: components["schemas"]["RateLimit"][];
        };
        /**
         * @description The kind of thing that a rate limit applies to.
         * @enum {string}
         */
        RateLimitScope: "agent" | "key" | "project" | "deployment" | "tool_server";
        /** @description A step that the task has begun or finished. */
        RecordedStep: {
            cost_usd: components["schemas"]["Usd"] | null;
            /** @description True: use `result`. False: begin the step. */
            is_replayable: boolean;
            key: string;
            /** @description With the keys in the order in which they were saved. */
            result: unknown;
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
            next_cursor: string | null;
        };
        /** @description A request for a page of a task's steps. */
        RecordedStepsRequest: {
            /** @description `next_cursor` of the previous page. */
            cursor?: string | null;
            /** Format: uuid */
            lease_token: string;
        };
        /** @description A password reset request. */
        RecoveryRequest: {
            /** @description The PKCE challenge. The email link then returns a code that only this browser can use. */
            code_challenge?: string | null;
            /** @example ada@example.org */
            email: string;
        };
        /** @description A redelivery request. */
        Redelivery: {
            /** @description GitHub's delivery ID. */
            delivery_id: string;
        };
        /** @description A request to do an assignment's work again. */
        RedoRequest: {
            /** @description Also if its change was rejected, or its pull request was closed. */
            declined?: boolean | null;
            /** @description Only says whether it would be sent back. */
            dry_run?: boolean | null;
        };
        /** @description Whether the work was sent back. */
        RedoResult: {
            accepted: boolean;
            /** @description What follows, or why nothing does. */
            message: string;
        };
        /** @description A registered agent and its key, which is shown only once. */
        RegisteredAgent: {
            /** Format: int32 */
            active_task_count: number;
            /** @description For the header X-Agent-Key. Only its hash is kept. */
            api_key: string;
            capabilities: string[];
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            created_by: string | null;
            detail: unknown;
            /** Format: uuid */
            id: string;
            /** @description The id with which to revoke the key. */
            key_id: string;
            last_heartbeat_at: components["schemas"]["Timestamp"] | null;
            name: string;
            status: components["schemas"]["AgentStatus"];
            version: string | null;
        };
        /** @description Whether money was released. */
        Release: {
            /**
             * @description False if the hold was already settled, released or expired, or if `unused` was set and a
             *     call was made.
             */
            released: boolean;
        };
        /** @description Releases a hold. */
        ReleaseRequest: {
            /**
             * @description Release only if no call was made with this hold, and prevent later calls. For the agent that
             *     created the hold.
             * @default false
             */
            unused?: boolean;
        };
        /** @description A budget that applies to the calling agent. */
        RemainingBudget: {
            budget_usd: components["schemas"]["Usd"];
            /** @description A hard limit refuses; a soft one only alerts. */
            hard_limit: boolean;
            held_usd: components["schemas"]["Usd"];
            remaining_usd: components["schemas"]["Usd"];
            scope: components["schemas"]["BudgetScope"];
            spent_usd: components["schemas"]["Usd"];
            window_end: components["schemas"]["Timestamp"] | null;
        };
        /** @description The budgets that apply to an agent. */
        RemainingBudgets: {
            /** @description Ordered by remaining budget, lowest first. */
            items: components["schemas"]["RemainingBudget"][];
        };
        /** @description Overrides for running a task again. */
        Replay: {
            /** @description Defaults to the original payload; at most 256 KiB. */
            payload?: unknown;
        };
        /** @description An answer to a question of replay. */
        ReplayAnswer: {
            decision: components["schemas"]["Vote"] | null;
            /** @description What follows from it. */
            effect: string;
            label: string;
            /** @description Send it as the approval's `decision`. */
            name: components["schemas"]["Vote"];
            /** @description Why you cannot give this answer. */
            objection: string | null;
        };
        /** @description A replay of a changed request, or a question about an attempt that differed from the record. */
        ReplayChange: {
            /** @description Passages that only the new request has. */
            added: string[] | null;
            /**
             * Format: uuid
             * @description The question.
             */
            approval_id: string | null;
            /** Format: int32 */
            attempt: number;
            /**
             * Format: uuid
             * @description The first replayed model call with this change.
             */
            call_id: string | null;
            explanation: string;
            /** @description Passages that only the recorded request had. Null unless the caller may read prompts. */
            removed: string[] | null;
        };
        /** @description The point at which an attempt's model calls stopped being replayed. */
        ReplayMiss: {
            /** Format: int32 */
            attempt: number;
            /**
             * Format: uuid
             * @description The first model call that was paid again.
             */
            call_id: string;
            explanation: string;
        };
        /** @description A question of replay, in words for the user who decides. */
        ReplayQuestion: {
            /** @description Which answer is safe in doubt. */
            advice: string;
            answers: components["schemas"]["ReplayAnswer"][];
            /** @description It quotes prompts and tool calls only if you may read them. Treat it as untrusted text. */
            evidence: components["schemas"]["Evidence"][];
            /** @description `changed`: whether the task does the same work. `repeats`: whether a call runs again. */
            kind: string;
            text: string;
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
        /**
         * @description A row of a cost report. A field is null if the report is not grouped by it, or if the spending
         *     had no user, key, customer or tag.
         */
        ReportRow: {
            /**
             * Format: int64
             * @description How many calls were settled.
             */
            calls: number;
            customer: string | null;
            /**
             * Format: date
             * @example 2027-01-31
             */
            day: string | null;
            /** @description Shown to admins, billing users and that user. */
            email: string | null;
            key: string | null;
            /** Format: uuid */
            key_id: string | null;
            /** @description The name of the model or other service. */
            model: string | null;
            /** @example 2027-01 */
            month: string | null;
            project: string | null;
            spent_usd: components["schemas"]["Usd"];
            /** @description The value of the tag that the report is grouped by. */
            tag: string | null;
            /**
             * Format: uuid
             * @description The owner of the personal key, or the user who created the task or its ancestor.
             */
            user_id: string | null;
        };
        /** @description Repositories, by name. */
        Repositories: {
            items: components["schemas"]["Repository"][];
        };
        /** @description A repository on GitHub, or a folder or a remote that an admin has added. */
        Repository: {
            /** @description The branch from which work starts, unless a rule or an assignment names another. */
            base: string | null;
            host: components["schemas"]["RepositoryHost"];
            /** @description Whether a work rule of this project allows assignments in it. */
            is_assignable: boolean;
            /** @description The folder or the remote. Only an admin of the installation gets it. */
            location: string | null;
            name: string;
            /** @description Why it was refused. */
            problem: string | null;
            push_options: string[];
            status: components["schemas"]["RepositoryStatus"];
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
        /**
         * @description `git` is a folder, or a remote such as GitLab or Gitea.
         * @enum {string}
         */
        RepositoryHost: "github" | "git";
        /** @description A repository that would get an assignment. */
        RepositoryMatch: {
            name: string;
            open_assignments: components["schemas"]["OpenAssignment"][];
        };
        /** @description What a campaign would find. */
        RepositoryMatches: {
            /**
             * Format: int64
             * @description How many matches are left out because they are archived.
             */
            archived: number;
            /**
             * Format: int64
             * @description How many are left out because they are forks.
             */
            forks: number;
            /** @description Whether the GitHub bridge was asked for a newer list. `listed_at` changes when that arrives. */
            is_refreshing: boolean;
            /** @description When the GitHub bridge last listed the repositories. */
            listed_at: components["schemas"]["Timestamp"];
            /**
             * Format: int64
             * @description How many are left out because no rule of this project allows assignments there. Only for an
             *     admin of the installation does it count those without a work rule of this project.
             */
            not_assignable: number;
            /**
             * Format: int64
             * @description How many are left out because devart cannot write to them, or open pull requests there.
             */
            read_only: number;
            repositories: components["schemas"]["RepositoryMatch"][];
            /**
             * @description The names without `*` in `except` that the GitHub bridge has never listed, as far as the
             *     caller may know.
             */
            unknown_except: string[];
            /** @description Why repositories may be missing from the list. */
            warning: string | null;
        };
        /** @description The name of a repository. */
        RepositoryName: {
            /** @description Null if devart knows no repository at a location. */
            name: string | null;
        };
        /** @description Repositories, as in `assign.repositories` of a workflow. */
        RepositorySelection: {
            except?: string[];
            /** @description Names as `owner/name`, in which `*` matches any characters. */
            match: string[];
            topic?: string | null;
        };
        /**
         * @description Whether the git bridge can use a folder or a remote.
         * @enum {string}
         */
        RepositoryStatus: "checking" | "ready" | "refused";
        /** @description The outcome and cost of a repository's issues. */
        RepositoryTotals: {
            cost_per_merge_usd: components["schemas"]["Usd"] | null;
            cost_usd: components["schemas"]["Usd"];
            /** Format: int64 */
            issues: number;
            /** Format: int64 */
            merged: number;
            /**
             * Format: double
             * @description `merged` divided by `issues`.
             */
            merged_share: number;
            /** Format: int64 */
            pull_requests: number;
            repository: string;
        };
        /** @description A request that waits in the inbox. */
        RequestedAllowance: {
            /** Format: uuid */
            approval_id: string;
        };
        /** @description The result of ending a stop or pause. */
        Resumption: {
            /** @description False if there was no stop or pause to end. */
            resumed: boolean;
        };
        /** @description A project's retention periods. */
        Retention: {
            /**
             * Format: int32
             * @description Null keeps failed tasks and runs forever.
             */
            failed_task_days?: number | null;
            /**
             * Format: int32
             * @description Null follows the setting `retention_days_model_bodies`.
             */
            model_body_days?: number | null;
            /**
             * Format: int32
             * @description Null follows the setting `retention_days_tasks`.
             */
            task_days?: number | null;
        };
        /**
         * @description The verdict of a review, in GitHub's terms.
         * @enum {string}
         */
        ReviewEvent: "COMMENT" | "APPROVE" | "REQUEST_CHANGES";
        /** @description A stored revision. */
        Revision: {
            message: string;
            /**
             * Format: int32
             * @description The version of the workflow that has the new instructions.
             */
            revision: number;
        };
        /** @description A run of a workflow. */
        Run: {
            cost_usd: components["schemas"]["Usd"] | null;
            finished_at: components["schemas"]["Timestamp"] | null;
            /**
             * Format: uuid
             * @description The run whose results it reuses.
             */
            forked_from: string | null;
            /** Format: uuid */
            id: string;
            /** @description Why it ended without success. */
            reason: string | null;
            /**
             * Format: uuid
             * @description The schedule that started it.
             */
            schedule_id: string | null;
            started_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            started_by: string | null;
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
        /** @description A run with the progress of each task template. */
        RunDetail: components["schemas"]["Run"] & {
            templates: components["schemas"]["RunTemplate"][];
        };
        /** @description A sandbox runner. All runners share the database login of the `kubernetes` bridge. */
        RunnerHealth: {
            /** @description Whether it has reported in the last minute. */
            is_alive: boolean;
            /** @description `kubernetes` or `local`. */
            name: string;
            /** @description Why it cannot start sandboxes. Null if it can. */
            problem: string | null;
        };
        /**
         * @description The status of a workflow run.
         * @enum {string}
         */
        RunStatus: "RUNNING" | "PAUSED" | "COMPLETED" | "FAILED" | "CANCELLED";
        /** @description The state of a task template in a run. */
        RunTemplate: {
            /** @description The cost so far of its tasks and their descendants. */
            cost_usd: components["schemas"]["Usd"];
            depends_on: string[];
            /**
             * Format: int32
             * @description How many of its tasks are done.
             */
            done: number;
            /** Format: int32 */
            failed: number;
            finished_at: components["schemas"]["Timestamp"] | null;
            /**
             * Format: int32
             * @description The number of elements in its `for_each` list; null for a template with a single task.
             */
            items: number | null;
            key: string;
            /** Format: int32 */
            level: number;
            /**
             * Format: int32
             * @description In dependency order.
             */
            position: number;
            /** @description Why it was skipped or failed. */
            reason: string | null;
            started_at: components["schemas"]["Timestamp"] | null;
            status: components["schemas"]["TaskStatus"];
            /**
             * Format: uuid
             * @description Its first task.
             */
            task_id: string | null;
        };
        /** @description A post by devart on a pull request. */
        SaidToGithub: {
            at: components["schemas"]["Timestamp"];
            /** @description Markdown. */
            body: string | null;
            /**
             * Format: int32
             * @description The number of its line comments.
             */
            comments: number;
            /** @example devart/code-review */
            kind: string;
            /** @description A review's event, or a check's conclusion or status. */
            outcome: string | null;
            /** @description `waiting`, `sent`, or `given_up`. */
            state: string;
            title: string | null;
            /** @description `comment`, `review` or `check`. */
            what: string;
        };
        /** @description A sandbox. */
        Sandbox: {
            /** @description Its agent's name. */
            agent: string | null;
            /** Format: uuid */
            agent_id: string;
            cost_usd: components["schemas"]["Usd"];
            /** @description Allowed network destinations, as `host:port` or CIDR; empty means none. */
            egress: string[];
            ended_at: components["schemas"]["Timestamp"] | null;
            /** @description A description of its isolation, including any restrictions that are not enforced. */
            enforced: string | null;
            /**
             * Format: int32
             * @description The exit code of its main process, once that has ended.
             */
            exit_code: number | null;
            expires_at: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            id: string;
            image: string;
            /** @description The digest that `image` resolved to at the start, on a cluster. It does not change. */
            image_digest: string | null;
            namespace: string | null;
            node: string | null;
            /** @description A readable explanation of its status. */
            phase_reason: string | null;
            pod_name: string | null;
            /** @description Why devart or a user suspended or ended it. */
            reason: string | null;
            requested_at: components["schemas"]["Timestamp"];
            resources: components["schemas"]["SandboxResources"];
            /** @description The runner: `kubernetes`, or `local`, which isolates less. */
            runner: string | null;
            runtime_class: string | null;
            started_at: components["schemas"]["Timestamp"] | null;
            status: components["schemas"]["SandboxStatus"];
            /**
             * Format: uuid
             * @description The task that it belongs to. The sandbox ends with the task's lease.
             */
            task_id: string | null;
            /** Format: int32 */
            ttl_seconds: number;
        };
        /** @description A command to run in a sandbox. */
        SandboxCommand: {
            /** @description The program and its arguments. No shell reads them. */
            command: string[];
            /** @description The command's standard input; empty by default. */
            stdin?: string | null;
            /**
             * Format: int32
             * @description The timeout.
             * @default 60
             */
            timeout_seconds?: number;
        };
        /** @description A request to end a sandbox. */
        SandboxEnd: {
            /** @description Shown to users. */
            reason?: string | null;
        };
        /** @description A request to extend a sandbox's lifetime. */
        SandboxExtension: {
            /**
             * Format: int32
             * @description Added to its current expiry, up to the setting `sandbox_max_seconds` from now.
             */
            seconds: number;
        };
        /** @description A sandbox's resource limits. */
        SandboxResources: {
            /**
             * Format: double
             * @description Cores.
             */
            cpu?: number | null;
            /** Format: int32 */
            disk_mib?: number | null;
            /** Format: int32 */
            memory_mib?: number | null;
        };
        /**
         * @description The status of a sandbox.
         * @enum {string}
         */
        SandboxStatus: "REQUESTED" | "PROVISIONING" | "RUNNING" | "SUSPENDED" | "TERMINATING" | "TERMINATED" | "FAILED" | "LOST";
        /** @description A token for the program in a sandbox, limited to the sandbox's task. */
        SandboxToken: {
            /** @description Valid while the sandbox runs and its task's lease lasts. */
            access_token: string;
            /**
             * Format: int64
             * @description Seconds.
             */
            expires_in: number;
            /** @description The single-use token for the next exchange. */
            next_token: string;
            /** Format: uuid */
            task_id: string;
            /** @example bearer */
            token_type: string;
        };
        /** @description The token that the program in a sandbox received when it started. */
        SandboxTokenRequest: {
            /**
             * @description Valid for one exchange. A retry with the same `Idempotency-Key` returns the same response
             *     for one minute.
             */
            token: string;
        };
        /** @description A saved step. */
        SavedStep: {
            key: string;
            lease_expires_at: components["schemas"]["Timestamp"];
            settlement: components["schemas"]["Settlement"] | null;
            status: string;
            /** Format: uuid */
            task_id: string;
        };
        /** @description The outcome of each item, in the order of the request. */
        SavedSteps: {
            /** @description False: begin and complete that step by itself. */
            saved: boolean[];
        };
        /** @description A view of a list. */
        SavedView: {
            /** Format: uuid */
            id: string;
            name: string;
            /** @example tasks */
            page: string;
            /**
             * @description The query string of the page's URL.
             * @example status=FAILED&flagged=true
             */
            query: string;
            updated_at: components["schemas"]["Timestamp"];
        };
        /** @description All saved views of a user. */
        SavedViews: {
            /** @description By page and name; at most 100. */
            items: components["schemas"]["SavedView"][];
        };
        /** @description A schedule. */
        Schedule: {
            budget_usd: components["schemas"]["Usd"] | null;
            /** Format: int32 */
            catch_up_seconds: number;
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            created_by: string | null;
            /** @example 0 8 * * mon-fri */
            cron: string;
            /** Format: uuid */
            id: string;
            is_active: boolean;
            /** Format: int32 */
            jitter_seconds: number;
            name: string;
            next_at: components["schemas"]["Timestamp"] | null;
            overlap: components["schemas"]["Overlap"];
            /** Format: int32 */
            pause_after_failures: number;
            /**
             * @description Why it cannot start the newest active version, such as a missing variable. Null in the
             *     response to a change.
             */
            problem: string | null;
            /** @description Why it has paused itself or, while it is active, why its last start created no run. */
            reason: string | null;
            /** @example Europe/Berlin */
            time_zone: string;
            variables: unknown;
            /** @description The workflow's name. Each start uses its newest active version. */
            workflow: string;
        };
        /** @description Changes to a schedule. Omitted fields are unchanged. */
        ScheduleChanges: {
            budget_usd?: components["schemas"]["Usd"] | null;
            /** Format: int32 */
            catch_up_seconds?: number | null;
            cron?: string | null;
            /** @description False pauses it; true resumes it from the next start. */
            is_active?: boolean | null;
            /** Format: int32 */
            jitter_seconds?: number | null;
            name?: string | null;
            overlap?: components["schemas"]["Overlap"] | null;
            /** Format: int32 */
            pause_after_failures?: number | null;
            time_zone?: string | null;
            variables?: unknown;
            workflow?: string | null;
        };
        /**
         * @description An area in which a service account may make changes, within its role. No scope covers votes,
         *     trust or user accounts.
         * @enum {string}
         */
        Scope: "tasks" | "agents" | "money" | "settings" | "stops" | "knowledge" | "config";
        /** @description Only in the response to a search with `text`. */
        SearchReport: {
            /** @description The text around a match, by the item's id. */
            excerpts: {
                [key: string]: string;
            };
            /**
             * @description The scan reached its limit before the end of the list. Continue with `next_cursor`, even if
             *     this page is empty.
             */
            stopped_early: boolean;
        };
        /** @description A service with a budget. */
        Service: {
            /** @description Percentages of the budget at which an alert goes out. */
            alert_thresholds: number[];
            budget_usd: components["schemas"]["Usd"] | null;
            created_at: components["schemas"]["Timestamp"];
            /** @description The reason for the deferral. */
            deferred_reason: string | null;
            deferred_until: components["schemas"]["Timestamp"] | null;
            description: string | null;
            estimate_floor_usd: components["schemas"]["Usd"] | null;
            /** @description A hard limit refuses and suspends; a soft one only alerts. */
            hard_limit: boolean;
            held_usd: components["schemas"]["Usd"];
            /** Format: uuid */
            id: string;
            name: string;
            period: components["schemas"]["BudgetPeriod"];
            /** @description Whether projects share it. Members then see their own project's spending, and no budget. */
            shared: boolean;
            /** @description The projects that it is limited to. Shown to admins of the installation. */
            shared_with: string[] | null;
            spent_usd: components["schemas"]["Usd"];
            status: components["schemas"]["ServiceState"];
            /** Format: uuid */
            substitute_service_id: string | null;
            time_zone: string;
        };
        /** @description A service account. */
        ServiceAccount: {
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            created_by?: string | null;
            /** Format: uuid */
            id: string;
            /** @description Active keys. */
            keys: components["schemas"]["AccountKey"][];
            name: string;
            /** @description Why the account or one of its keys does not work; null if all is well. */
            problem?: string | null;
            /** @description The role, which limits what it can read and change. */
            role: components["schemas"]["AppRole"];
            scopes: components["schemas"]["Scope"][];
        };
        /** @description Changes to a service. Omitted fields are unchanged; null clears. */
        ServiceChanges: {
            alert_thresholds?: number[] | null;
            budget_usd?: components["schemas"]["Usd"] | null;
            description?: string | null;
            estimate_floor_usd?: components["schemas"]["Usd"] | null;
            hard_limit?: boolean | null;
            name?: string | null;
            period?: components["schemas"]["BudgetPeriod"] | null;
            status?: components["schemas"]["ServiceState"] | null;
            /** Format: uuid */
            substitute_service_id?: string | null;
            time_zone?: string | null;
        };
        /** @description The price of one unit of a service. */
        ServicePrice: {
            above_units: components["schemas"]["Usd"] | null;
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            created_by: string | null;
            effective_from: components["schemas"]["Timestamp"];
            effective_to: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            id: string;
            /** Format: uuid */
            service_id: string;
            /** @example input_token */
            unit: string;
            usd_per_unit: components["schemas"]["Usd"];
            usd_per_unit_above: components["schemas"]["Usd"] | null;
        };
        /**
         * @description Whether a service may be used.
         * @enum {string}
         */
        ServiceState: "ACTIVE" | "SUSPENDED" | "DISABLED";
        /** @description A service and how much of its budget is left. */
        ServiceStatus: {
            alert_thresholds: number[];
            budget_usd: components["schemas"]["Usd"] | null;
            created_at: components["schemas"]["Timestamp"];
            /** @description The reason for the deferral. */
            deferred_reason: string | null;
            deferred_until: components["schemas"]["Timestamp"] | null;
            description: string | null;
            estimate_floor_usd: components["schemas"]["Usd"] | null;
            hard_limit: boolean;
            held_usd: components["schemas"]["Usd"];
            /** Format: uuid */
            id: string;
            name: string;
            period: components["schemas"]["BudgetPeriod"];
            remaining_usd: components["schemas"]["Usd"] | null;
            /** @description Whether projects share it. Members then see their own project's spending, and no budget. */
            shared: boolean;
            /** @description The projects that it is limited to. Shown to admins of the installation. */
            shared_with: string[] | null;
            spent_usd: components["schemas"]["Usd"];
            status: components["schemas"]["ServiceState"];
            substitute_name: string | null;
            /** Format: uuid */
            substitute_service_id: string | null;
            time_zone: string;
            used_percent: components["schemas"]["Usd"] | null;
            window_end: components["schemas"]["Timestamp"] | null;
            window_start: components["schemas"]["Timestamp"];
        };
        /** @description A session. */
        SessionAnswer: {
            access_token: string;
            /**
             * Format: int64
             * @description Seconds since 1970.
             */
            expires_at: number;
            /**
             * Format: int64
             * @description Seconds.
             */
            expires_in: number;
            /** @description Single-use token for the next session. */
            refresh_token: string;
            /** @example bearer */
            token_type: string;
            user: components["schemas"]["User"];
        };
        /** @description A setting. */
        Setting: {
            /** @description The default; null for a setting of an older version. */
            default_value: unknown;
            description: string;
            key: string;
            /** @description The JSON Schema of the value. */
            schema: unknown;
            /**
             * @description The unit of a numeric value.
             * @example seconds
             */
            unit: string | null;
            updated_at: components["schemas"]["Timestamp"] | null;
            /**
             * Format: uuid
             * @description The user who set the value; null if an operator set it, or if it is the default.
             */
            updated_by: string | null;
            value: unknown;
        };
        /** @description A setting's new value. */
        SettingValue: {
            /** @description At most 16 KiB. */
            value: unknown;
        };
        /** @description The result of settling a hold. */
        Settlement: {
            charged_usd: components["schemas"]["Usd"];
            /** @description The hold had expired or was released. */
            late: boolean;
            /** @description Charged beyond what was still held. */
            overage_usd: components["schemas"]["Usd"];
            /** @description The hold had expired and was charged in full; this cost replaces that charge. */
            presumed: boolean;
            remaining_usd: components["schemas"]["Usd"] | null;
            /** @description The service's budget is used up. */
            suspended: boolean;
        };
        /** @description The actual cost: dollars, or usage at the prices in effect when the money was reserved. */
        SettleRequest: {
            amount_usd?: components["schemas"]["Usd"] | null;
            usage?: Record<string, never> | null;
        };
        /** @description The projects that can use a service. */
        Sharing: {
            /** @description Project names. Omit it for all projects. */
            projects?: string[] | null;
            /**
             * @description If false, only the project `default` can use it.
             * @default true
             */
            shared?: boolean;
        };
        /** @description A resource that matches a short id. */
        ShortIdMatch: {
            /** Format: uuid */
            id: string;
            /** @description task, run, approval, agent, service, sandbox or document. */
            kind: string;
        };
        /** @description Everything that has a short id; usually one item or none. */
        ShortIdMatches: {
            items: components["schemas"]["ShortIdMatch"][];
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
            note: string | null;
            /** @description Its answer. */
            parts: components["schemas"]["TurnPart"][];
            /** Format: uuid */
            task_id: string;
            /** @description JSON texts by the `number` of their part, for the tools in the request's `whole_results`. */
            whole_results: {
                [key: string]: string | null;
            } | null;
        };
        /** @description An input file of an earlier turn. */
        ShortTurnFile: components["schemas"]["TaskFile"] & {
            /** @description Whether the prompt has room for its content. */
            is_shown: boolean;
        };
        /**
         * @description The credentials: `email` and `password`, or `refresh_token`, or `auth_code` and `code_verifier`,
         *     or `device_code`.
         */
        SignIn: {
            auth_code?: string | null;
            code_verifier?: string | null;
            device_code?: string | null;
            email?: string | null;
            /** Format: password */
            password?: string | null;
            refresh_token?: string | null;
        };
        /** @description The available sign-in methods. */
        SignInSettings: {
            /** @description Whether accounts are made by invitation only. */
            disable_signup: boolean;
            external: components["schemas"]["Providers"];
            /** @description Always false: an address is confirmed by an email link. */
            mailer_autoconfirm: boolean;
            /** @description The name of the OpenID Connect provider, if there is one. */
            oidc_name?: string | null;
        };
        /** @description A new account. */
        SignUpRequest: {
            /** @description The PKCE challenge. The email link then returns a code that only this browser can use. */
            code_challenge?: string | null;
            /** @description User-defined metadata, at most 4 KiB. */
            data?: Record<string, never> | null;
            /** @example ada@example.org */
            email: string;
            /**
             * Format: password
             * @description 8 to 1,000 characters.
             */
            password: string;
        };
        /** @description The channel for a project's alerts and approval requests. */
        SlackChannel: {
            /**
             * @description The channel's ID.
             * @example C0123456789
             */
            channel: string;
        };
        /** @description The Slack configuration of the caller and the current project. */
        SlackStatus: {
            /** @description The ID of the project's channel. */
            channel: string | null;
            /** @description Whether the installation has a Slack app. */
            is_enabled: boolean;
            /** @description Whether the caller's account is linked to a Slack user. */
            is_linked: boolean;
        };
        /** @description A running task that holds a slot of a concurrency key. */
        SlotHolder: {
            /** Format: uuid */
            id: string;
            /** @description The task's title. */
            name: string;
            status: components["schemas"]["TaskStatus"];
        };
        /** @description Snoozes an item for the caller only. */
        Snooze: {
            until?: components["schemas"]["Timestamp"] | null;
        };
        /** @description An inbox item's snooze. */
        Snoozed: {
            /** Format: uuid */
            id: string;
            snoozed_until: components["schemas"]["Timestamp"] | null;
        };
        /** @description A scheduled start, made or skipped. */
        Start: {
            at: components["schemas"]["Timestamp"];
            planned_at: components["schemas"]["Timestamp"];
            /** @description Why nothing was started. */
            reason?: string | null;
            /** Format: uuid */
            run_id?: string | null;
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
        /** @description A step of a task. */
        Step: {
            /**
             * Format: int32
             * @description The task's attempt in which it last began.
             */
            attempt: number;
            cost_usd: components["schemas"]["Usd"] | null;
            /** @description pure, idempotent or once; `wait`: the outcome of a wait. */
            effect: string;
            error: string | null;
            finished_at: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            hold_id: string | null;
            key: string;
            result: unknown;
            started_at: components["schemas"]["Timestamp"];
            /** @description RUNNING, DONE or FAILED; ASKED while a user decides whether it may run, then ALLOWED. */
            status: string;
            /**
             * Format: int32
             * @description How many times it started.
             */
            tries: number;
        };
        /** @description A request to begin a step. */
        StepBegin: {
            effect?: components["schemas"]["StepEffect"];
            /** Format: uuid */
            lease_token: string;
        };
        /** @description A request to complete a step. */
        StepCompletion: {
            amount_usd?: components["schemas"]["Usd"] | null;
            /**
             * Format: uuid
             * @description Settled in the same transaction, with `amount_usd` or `usage`.
             */
            hold_id?: string | null;
            /** Format: uuid */
            lease_token: string;
            /** @description The result. Store anything larger than 1 MiB elsewhere. */
            result?: unknown;
            usage?: Record<string, never> | null;
        };
        /** @description Confirms that a step with an unknown outcome did happen. */
        StepConfirmation: {
            /** @description The result with which its task continues. */
            result?: unknown;
        };
        /**
         * @description The effect of running a step twice.
         * @enum {string}
         */
        StepEffect: "pure" | "idempotent" | "once";
        /** @description A failed step. */
        StepFailure: {
            /** @description The error message. Truncated at 10,000 characters. */
            error: string;
            /** Format: uuid */
            lease_token: string;
        };
        /** @description An attempt that uses unique names for its steps. */
        StepNames: {
            /** Format: uuid */
            lease_token: string;
            /** @description Reports that the attempt fails because it has repeated the step with this name. */
            repeated?: string | null;
        };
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
            approval_id: string | null;
            cost_usd: components["schemas"]["Usd"] | null;
            key: string;
            /** @description With DONE: its result, with the keys in the order in which they were saved. */
            result: unknown;
            /**
             * @description RUNNING: run it. DONE: an earlier attempt finished it. ASKED: a user must decide, and the
             *     agent has lost the task.
             */
            status: string;
            /** @description Present if the replayed original wrote to the task's stream. See `POST /api/streams`. */
            streamed: boolean;
            /** Format: uuid */
            task_id: string;
            /**
             * Format: int32
             * @description How many times it started.
             */
            tries: number;
        };
        /** @description The time span of a step or a wait. */
        StepSpan: {
            /** Format: int32 */
            attempt: number;
            cost_usd: components["schemas"]["Usd"] | null;
            /** @description `pure`, `idempotent`, `once` or `wait`. */
            effect: string;
            error: string | null;
            finished_at: components["schemas"]["Timestamp"] | null;
            held_usd: components["schemas"]["Usd"] | null;
            key: string;
            started_at: components["schemas"]["Timestamp"];
            /** @description `RUNNING`, `DONE`, `FAILED`, `ASKED` or `ALLOWED`. */
            status: string;
            /**
             * Format: int32
             * @description How many times it started.
             */
            tries: number;
        };
        /** @description The status of a step. */
        StepStanding: {
            key: string;
            status: string;
            /** Format: uuid */
            task_id: string;
        };
        /** @description A stop or pause in force. */
        Stop: {
            /** Format: uuid */
            id: string;
            /**
             * Format: uuid
             * @description The project that it applies to; null for all projects.
             */
            project_id: string | null;
            reason: string | null;
            scope: components["schemas"]["StopScope"];
            /**
             * Format: uuid
             * @description The id of the agent, service, run or task; null if everything is stopped.
             */
            scope_id: string | null;
            stopped_at: components["schemas"]["Timestamp"];
            /** @description `user:<id>`, `service:<id>` or `role:<name>`. */
            stopped_by: string;
        };
        /** @description A stop or pause that blocks a task. */
        StopInForce: {
            reason: string | null;
            scope: string;
        };
        /** @description The stops and pauses in force. */
        Stops: {
            /** @description Whether everything in the current project is stopped. */
            stopped: boolean;
            /** @description All stops and pauses, the latest first. */
            stops: components["schemas"]["Stop"][];
        };
        /**
         * @description The scope of a stop.
         * @enum {string}
         */
        StopScope: "all" | "agent" | "service" | "run" | "task";
        /** @description A stored proposal. If it is refused, its task has failed with `error`. */
        StoredProposal: {
            error: string | null;
            /** Format: uuid */
            id: string;
            state: components["schemas"]["ProposalState"];
        };
        /** @description A server-sent event of a task's stream. */
        StreamEvent: {
            /** @description JSON text. */
            data: string;
            /** @description `chunk`, `reset`, `status`, `question` or `end`. */
            event: string;
            /** @description With `chunk` and `reset`: the value for `Last-Event-ID`. */
            id: string | null;
        };
        /** @description Either `chunk` or `replay`. */
        StreamItem: {
            /** @description Any JSON, at most 256 KiB. */
            chunk?: unknown;
            /**
             * @description The key of a step or the id of a tool call that was replayed with `streamed`. It stands for
             *     the chunks of the original.
             */
            replay?: string | null;
            /** @description The keys of the enclosing steps, and the ids of the enclosing tool calls. */
            within?: string[] | null;
        };
        /** @description The outcome of one write. A refused write stores nothing. */
        StreamResult: {
            /** @description `ok`, `lease_lost`, `too_large` or `invalid_argument`. */
            code: string;
            detail: string | null;
            /** Format: uuid */
            task_id: string;
        };
        /** @description The outcome of each write, in the order of the request. */
        StreamResults: {
            results: components["schemas"]["StreamResult"][];
        };
        /** @description New output of one task. */
        StreamWrite: {
            items: components["schemas"]["StreamItem"][];
            /** Format: uuid */
            lease_token: string;
            /**
             * Format: int32
             * @description How many items this attempt has sent before. It makes repeating a request safe.
             */
            offset: number;
            /** Format: uuid */
            task_id: string;
        };
        /** @description New output of up to 1,000 tasks. */
        StreamWrites: {
            writes: components["schemas"]["StreamWrite"][];
        };
        /** @description An entry of `.gitmodules`. */
        Submodule: {
            path: string;
            /** @description Why it cannot be fetched, with the fix. Null if it can. */
            problem: string | null;
            url: string;
        };
        /** @description The health of each component. */
        SystemHealth: {
            bridges: components["schemas"]["BridgeHealth"][];
            /** @description The gateways that have reported in the last 30 seconds. */
            gateways: components["schemas"]["GatewayHealth"][];
            maintenance: components["schemas"]["PeriodicWork"];
            /** @description Whether any model or tool server is enabled. */
            needs_gateway: boolean;
            /** @description Each topic that has messages. */
            outbox: components["schemas"]["OutboxTopic"][];
            /** @description Each sandbox runner that has ever connected. */
            sandbox_runners: components["schemas"]["RunnerHealth"][];
        };
        /** @description A piece of work. */
        Task: {
            /**
             * Format: uuid
             * @description The agent that holds the task, or held it last.
             */
            agent_id: string | null;
            /**
             * Format: int32
             * @description How many times the task was claimed.
             */
            attempt: number;
            claimed_at: components["schemas"]["Timestamp"] | null;
            /** @description Tasks of a project with the same key share a limit on how many run at once. */
            concurrency_key: string | null;
            /**
             * Format: int32
             * @description The most tasks of that key that run at once.
             */
            concurrency_limit: number | null;
            /** @description The conversation of which the task is a turn. */
            conversation: string | null;
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            created_by: string | null;
            /** @description The application's own id of the customer. */
            customer: string | null;
            description: string | null;
            estimated_cost_usd: components["schemas"]["Usd"] | null;
            finished_at: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            id: string;
            /** @description Whether the task is flagged for costing far more than others of its kind. */
            is_flagged: boolean;
            /** @description For a turn: whether an edit or a regeneration has replaced it. */
            is_replaced: boolean | null;
            kind: components["schemas"]["TaskKind"];
            last_error: string | null;
            lease_expires_at: components["schemas"]["Timestamp"] | null;
            /** Format: int32 */
            max_retries: number;
            /** Format: uuid */
            parent_task_id: string | null;
            payload: unknown;
            priority: components["schemas"]["TaskPriority"];
            /**
             * Format: uuid
             * @description The task that this one repeats.
             */
            replay_of: string | null;
            /** @description For an external task: the single repository that it comes from. */
            repository: string | null;
            required_capabilities: string[];
            result: unknown;
            /** Format: int32 */
            retry_count: number;
            run_at: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            service_id: string | null;
            status: components["schemas"]["TaskStatus"];
            /** Format: uuid */
            template_id: string | null;
            /**
             * Format: int32
             * @description How long an attempt may run, regardless of heartbeats.
             */
            timeout_seconds: number | null;
            title: string;
            /** @description The trace that the task belongs to (W3C Trace Context). */
            traceparent: string | null;
            trust: components["schemas"]["Trust"];
            /**
             * @description What an AWAITING_APPROVAL or WAITING task waits for: `people`, `money`, `event`, `time`,
             *     `children` or `question`.
             */
            waits_for: string | null;
            /** @description The outcome of its last wait, if it waited. */
            wake: unknown;
            /** Format: uuid */
            workflow_run_id: string | null;
        };
        /** @description A token for a customer's browser. */
        TaskAccessToken: {
            expires_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            task_id: string;
            token: string;
        };
        /** @description The next model calls of a task. */
        TaskActivity: {
            items: components["schemas"]["CallActivity"][];
        };
        /** @description Why and how a task is cancelled. */
        TaskCancellation: {
            /** @description False keeps its unfinished descendants, which are otherwise cancelled too. */
            descendants?: boolean | null;
            reason?: string | null;
        };
        /** @description Changes to a task. Omitted fields are unchanged; null clears. */
        TaskChanges: {
            description?: string | null;
            estimated_cost_usd?: components["schemas"]["Usd"] | null;
            /** Format: int32 */
            max_retries?: number | null;
            payload?: unknown;
            priority?: components["schemas"]["TaskPriority"] | null;
            required_capabilities?: string[] | null;
            run_at?: components["schemas"]["Timestamp"] | null;
            /** Format: uuid */
            service_id?: string | null;
            /** Format: int32 */
            timeout_seconds?: number | null;
            title?: string | null;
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
        /** @description A task's costs. */
        TaskCosts: {
            /** @description The task's own attempts. */
            attempts: components["schemas"]["AttemptCosts"][];
            /** @description The cost of its descendants, each counted once. */
            children_usd: components["schemas"]["Usd"];
            flag: components["schemas"]["TaskFlag"] | null;
            kind: string;
            /** @description The task's own cost. */
            own_usd: components["schemas"]["Usd"];
            /** @description The part of the total that expired holds were charged, and that is not corrected yet. */
            presumed_usd: components["schemas"]["Usd"];
            /** Format: uuid */
            task_id: string;
            total_usd: components["schemas"]["Usd"];
            /** @description Spend wasted on failed and recovered attempts of the task and its descendants. */
            wasted_usd: components["schemas"]["Usd"];
        };
        /** @description How many tasks have a status. */
        TaskCount: {
            /** @description The count is a lower bound. */
            is_more: boolean;
            status: components["schemas"]["TaskStatus"];
            /** Format: int64 */
            tasks: number;
        };
        /** @description How many tasks there are in each status. */
        TaskCounts: {
            /** @description One entry per status. */
            items: components["schemas"]["TaskCount"][];
        };
        /** @description One change of a task's status. */
        TaskEvent: {
            /** @description `agent:<id>`, `user:<id>`, `service:<id>` or `role:<name>`. */
            actor: string;
            at: components["schemas"]["Timestamp"];
            /** Format: int32 */
            attempt: number;
            detail: unknown;
            from_status: components["schemas"]["TaskStatus"] | null;
            /** Format: int64 */
            id: number;
            /** Format: uuid */
            task_id: string;
            to_status: components["schemas"]["TaskStatus"];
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
            task_id: string | null;
        };
        /** @description The files of a task, by kind and name. */
        TaskFiles: {
            items: components["schemas"]["TaskFile"][];
        };
        /** @description Why a task is flagged: its cost, and the cost of others of its kind at that time. */
        TaskFlag: {
            cost_usd: components["schemas"]["Usd"];
            /** @description How many deviations above the typical cost are still normal. */
            deviations: components["schemas"]["Usd"];
            ended_at: components["schemas"]["Timestamp"] | null;
            /** @description The caller that unflagged the task; null if its cost was corrected. */
            ended_by: string | null;
            flagged_at: components["schemas"]["Timestamp"];
            /** @description `mean` and standard deviation, or `mad`: median and median absolute deviation. */
            method: string;
            /** @description The cost above which a task is flagged. */
            most_usd: components["schemas"]["Usd"];
            reason: string | null;
            spread_usd: components["schemas"]["Usd"];
            /**
             * Format: int32
             * @description The number of tasks of the same kind that it was compared with.
             */
            tasks: number;
            usual_usd: components["schemas"]["Usd"];
        };
        /** @description The starting point and required capabilities of a fork. */
        TaskFork: {
            /** @description The fork's required capabilities; by default the original's. */
            capabilities?: string[] | null;
            /**
             * Format: int32
             * @description The `number` of the first model call that is made again.
             */
            from_call: number;
        };
        /** @description A task's history, oldest first, and its charges. */
        TaskHistory: {
            /** @description The task's latest charges, at most 200. */
            charges: components["schemas"]["Charge"][];
            items: components["schemas"]["TaskEvent"][];
            next_cursor: string | null;
        };
        /**
         * @description What a task is.
         * @enum {string}
         */
        TaskKind: "task" | "turn" | "assignment";
        /** @description A part of a task's log. */
        TaskLog: {
            /** @description Oldest first. */
            items: components["schemas"]["LogLine"][];
            /** @description The log is full, and its last line says so. */
            truncated: boolean;
        };
        /** @description Notifications that devart sent about a task. */
        TaskMessage: {
            at: components["schemas"]["Timestamp"];
            /** @description The channel: `github`, `rabbitmq`, `telegram`, ... Null if it appears only in the console. */
            bridge: string | null;
            /**
             * @description For an alert, its kind as in `GET /api/alerts`; for GitHub, `comment`, `review` or `check`;
             *     for agents, `invite`, `delay` or `dead`.
             */
            kind: string;
            payload: unknown;
            /** @description `waiting`, `sent`, or `given_up`. */
            state: string;
        };
        /** @description The messages about a task. */
        TaskMessages: {
            /** @description The newest 100, the newest first. */
            items: components["schemas"]["TaskMessage"][];
        };
        /** @description The parts of a task that its customer may see. */
        TaskOutput: {
            /** @description Its output files. */
            files: components["schemas"]["TaskFile"][];
            question: components["schemas"]["Question"] | null;
            /** @description True from the loss of its agent until a new attempt has caught up with its stream. */
            recovering: boolean | null;
            /** @description Null until the task is DONE. */
            result: unknown;
            status: components["schemas"]["TaskStatus"];
            /** Format: uuid */
            task_id: string;
            /**
             * @description For a task that ended without a result, the outcome of each recorded tool call that it
             *     streamed, by `toolCallId`: `succeeded`, `failed`, `unknown` or `not_run`.
             */
            tool_outcomes: {
                [key: string]: string;
            } | null;
            /** @description `question`, `people`, `money`, `event`, `time` or `children`. */
            waits_for: string | null;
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
        /** @description A task to requeue. */
        TaskRelease: {
            /** Format: uuid */
            lease_token: string;
        };
        /** @description A task's status after its agent's report. */
        TaskStanding: {
            run_at: components["schemas"]["Timestamp"] | null;
            status: components["schemas"]["TaskStatus"];
            /**
             * Format: uuid
             * @description The task that was reported on, which shows that the response came from devart and not from a
             *     proxy.
             */
            task_id: string;
        };
        /**
         * @description The status of a task.
         * @enum {string}
         */
        TaskStatus: "BLOCKED" | "AWAITING_APPROVAL" | "SCHEDULED" | "TODO" | "IN_PROGRESS" | "WAITING" | "DONE" | "SKIPPED" | "FAILED" | "CANCELLED";
        /** @description A token for one attempt at a task. */
        TaskToken: {
            /** @description Send it as `Authorization: Bearer`, to the API or to `/mcp`. */
            token: string;
        };
        /** @description The lease to get a token for. */
        TaskTokenRequest: {
            /** Format: uuid */
            lease_token: string;
        };
        /** @description A task template. */
        Template: {
            /** @description What its assignments ask for, as in the definition. Null for ordinary tasks. */
            assign?: unknown;
            compensate_with?: string | null;
            /** @description The concurrency key of its tasks, which may contain placeholders. */
            concurrency_key?: string | null;
            /** Format: int32 */
            concurrency_limit?: number | null;
            condition?: string | null;
            depends_on: string[];
            description_template?: string | null;
            estimated_cost_usd?: components["schemas"]["Usd"] | null;
            /** @description An expression that returns a list. One task is created for each element. */
            for_each?: string | null;
            /** Format: uuid */
            id: string;
            key: string;
            /**
             * Format: int32
             * @description Depth in the dependency graph.
             */
            level: number;
            /** Format: int32 */
            max_items?: number | null;
            /** Format: int32 */
            max_parallel?: number | null;
            /** Format: int32 */
            max_retries: number;
            /** Format: int32 */
            min_success?: number | null;
            needs_approval: boolean;
            payload_template: unknown;
            /**
             * Format: int32
             * @description Position in dependency order, from 0.
             */
            position: number;
            priority?: components["schemas"]["TaskPriority"] | null;
            required_capabilities: string[];
            /** Format: uuid */
            service_id?: string | null;
            /** Format: int32 */
            timeout_seconds?: number | null;
            title_template: string;
            /**
             * @description The action to take when its task fails permanently: fail_run, skip, skip_cascade or
             *     compensate.
             */
            when_exhausted: string;
            /** @description The action to take when the condition is not met: skip, skip_cascade or fail. */
            when_unmet: string;
        };
        /** @description The totals of all commands that have a report. */
        TestCounts: {
            /** Format: int64 */
            failed: number;
            /**
             * Format: int64
             * @description The tests that ran on the base, and are missing or skipped.
             */
            missing: number;
            /** Format: int64 */
            new_failures: number;
            /** Format: int64 */
            passed: number;
            /** Format: int64 */
            skipped: number;
        };
        /** @description The figures of one policy in a test. For a total, they are an estimate. */
        TestedPolicy: {
            /**
             * Format: int64
             * @description Calls that it would ask about or deny, and that users approved.
             */
            approved: number;
            /** Format: int64 */
            asked: number;
            /** Format: int64 */
            denied: number;
            /**
             * Format: int64
             * @description Calls that it would ask about or deny because an expression failed.
             */
            errors: number;
            /** @description The first five calls that it would ask about or deny. */
            examples: components["schemas"]["PolicyExample"][];
            /**
             * Format: int64
             * @description Calls of its tools.
             */
            matched: number;
            name: string;
            /**
             * Format: int64
             * @description Calls for which it holds, and that users approved.
             */
            passed_approved: number;
            /**
             * Format: int64
             * @description Calls for which it holds, and that users rejected.
             */
            passed_rejected: number;
            /**
             * Format: int64
             * @description Calls that it would ask about or deny, and that users rejected.
             */
            rejected: number;
        };
        /** @description A task as a waterfall. */
        Timeline: {
            /** @description The first 200. */
            children: components["schemas"]["ChildSpan"][];
            /** @description Whether there are earlier phases. `GET /api/tasks/{id}/events` lists all of them. */
            has_earlier: boolean;
            /** @description Whether there are more children. `GET /api/tasks/{id}/children` lists all of them. */
            has_more_children: boolean;
            /** @description The statuses that the task has had, in order; the latest 500. */
            phases: components["schemas"]["Phase"][];
            /** @description The steps that its agents saved, in order; the latest 500. */
            steps: components["schemas"]["StepSpan"][];
        };
        /**
         * Format: date-time
         * @description A point in time, as RFC 3339 with an offset. In requests, it must be from 1970-01-01T00:00:00Z
         *     to before 3000-01-01T00:00:00Z.
         * @example 2026-01-31T12:00:00Z
         */
        Timestamp: string;
        /** @description The scope of a token: the whole agent, or one task that it is running. */
        TokenRequest: {
            /**
             * Format: uuid
             * @description With `task_id`: the task's current lease. The token expires when the lease ends.
             */
            lease_token?: string | null;
            /**
             * Format: uuid
             * @description Limits the token to this task: its lease, holds, children and completion.
             */
            task_id?: string | null;
        };
        /** @description A tool of a tool server. */
        Tool: {
            action: components["schemas"]["ToolAction"];
            description: string | null;
            /** @description From the tool's annotations; `pure` means read-only. */
            effect: components["schemas"]["StepEffect"];
            name: string;
            /** @description The pattern of the rule that applies. Without one, only read-only tools are allowed. */
            rule: string | null;
            server: string;
        };
        /**
         * @description The gateway's action when a tool is called.
         * @enum {string}
         */
        ToolAction: "allow" | "ask" | "deny";
        /** @description The tools of the project's servers, and the function tools that were called in the last week. */
        ToolActivities: {
            items: components["schemas"]["ToolActivity"][];
        };
        /** @description A tool, with its figures of the last seven days. */
        ToolActivity: {
            /**
             * Format: int64
             * @description Requests that users approved.
             */
            approvals: number;
            /**
             * Format: int64
             * @description Calls that ran.
             */
            calls: number;
            /**
             * Format: int64
             * @description Calls that policies denied.
             */
            denials: number;
            effect: components["schemas"]["StepEffect"];
            last_called_at: components["schemas"]["Timestamp"] | null;
            /** @description The names of the policies that cover it. */
            policies: string[];
            /**
             * Format: int64
             * @description Requests that users rejected.
             */
            rejections: number;
            /** @description Null for a function tool. */
            server: string | null;
            tool: string;
        };
        /** @description The record of a tool call. */
        ToolCall: {
            /** Format: uuid */
            agent_id: string | null;
            /** Format: uuid */
            approval_id: string | null;
            /** @description `customer` if the approval is the customer's confirmation. Null for agents. */
            approver: string | null;
            /** @description JSON text. */
            arguments: string | null;
            /** Format: int32 */
            attempt: number | null;
            cost_usd: components["schemas"]["Usd"] | null;
            created_at: components["schemas"]["Timestamp"];
            /** @description The caller that answered the confirmation: `customer`, `service:ID` or `user:ID`. */
            decided_by: string | null;
            /** @description Present if a policy denied the call. */
            denied: boolean;
            effect: components["schemas"]["StepEffect"];
            error: string | null;
            finished_at: components["schemas"]["Timestamp"] | null;
            /** @description `arguments` with the defaults that it omits, if any. */
            full_arguments: string | null;
            /** Format: uuid */
            id: string;
            /**
             * Format: uuid
             * @description The gateway key that made the call.
             */
            key_id: string | null;
            outcome: components["schemas"]["ToolCallOutcome"];
            /** @description The policies that asked about the call or denied it. */
            policies: components["schemas"]["ToolCallPolicy"][] | null;
            /** Format: uuid */
            replay_of: string | null;
            /** @description The tool did not run; the outcome is that of `replay_of`. */
            replayed: boolean;
            /** @description JSON text. From a tool server, it is MCP's `CallToolResult`. */
            result: string | null;
            /** @description Null for a function tool. */
            server: string | null;
            /** Format: uuid */
            task_id: string | null;
            tool: string;
            /** @description The list cut `arguments`, `full_arguments` or `result` at 4,000 characters. */
            truncated: boolean;
        };
        /** @description The result or error of a function tool. */
        ToolCallEnd: {
            /** @description The digests of the context's fields that the call changed. */
            context?: {
                [key: string]: string;
            } | null;
            /** @description Cut at 10,000 characters. */
            error?: string | null;
            /** @description JSON text for the SDK's own use, at most 8 MiB. A replay returns it unchanged. */
            extra?: string | null;
            /** @description With `error`: the tool had no effect, so calling it again needs no user's approval. */
            had_no_effect?: boolean | null;
            /** Format: uuid */
            lease_token: string;
            /** @description JSON text, at most 8 MiB. A replay returns it unchanged. */
            result?: string | null;
        };
        /**
         * @description How a tool call ended.
         * @enum {string}
         */
        ToolCallOutcome: "running" | "succeeded" | "failed" | "unknown" | "waiting" | "rejected" | "refused";
        /** @description Whether to run a tool. */
        ToolCallPermit: {
            /** Format: uuid */
            approval_id: string | null;
            /** @description Present if the call is rejected or denied, and no model asked for it. */
            by_code: boolean;
            /** Format: uuid */
            call_id: string | null;
            error: string | null;
            /** @description The `extra` that was saved with a replayed outcome. */
            extra: string | null;
            /**
             * Format: int32
             * @description The call's number among the identical calls of all attempts.
             */
            occurrence: number;
            result: string | null;
            /** @description Present if the replayed original wrote to the task's stream. See `POST /api/streams`. */
            streamed: boolean;
            /**
             * @description `run`: run the tool, then finish the call. `replay`: use `result` or `error`. `rejected`:
             *     give `error` to the model. `busy`: repeat the request when the task's other steps have
             *     finished. `pending`: repeat the request soon. The approval is not decided yet or, without
             *     `approval_id`, parallel calls may still be replayed. `waiting`: the lease has ended, and the
             *     task awaits approval or has failed with `error`.
             */
            verdict: string;
        };
        /** @description A policy that asked about a recorded call or denied it. */
        ToolCallPolicy: {
            /** @description The policy's `else`. A call that cannot wait is denied even if this is `ask`. */
            action: components["schemas"]["PolicyAction"];
            message: string | null;
            name: string;
            reason: string;
        };
        /** @description The lease under which a tool call runs. */
        ToolCallYield: {
            /** Format: uuid */
            lease_token: string;
        };
        /** @description All tool servers, tools and rules. */
        ToolCatalog: {
            rules: components["schemas"]["ToolRule"][];
            servers: components["schemas"]["ToolServer"][];
            tools: components["schemas"]["Tool"][];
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
        /** @description A rule for the tools that match a pattern. */
        ToolRule: {
            action: components["schemas"]["ToolAction"];
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            id: string;
            pattern: string;
        };
        /** @description An MCP server behind the gateway. */
        ToolServer: {
            /**
             * @description The kind of account that its calls need: `shared`, `user` or `customer`. Null if they need
             *     none.
             */
            account: string | null;
            /**
             * Format: uuid
             * @description Also the id of its service, which has its price, budget and pause.
             */
            id: string;
            /** @description Whether a running gateway has it in its configuration. */
            is_online: boolean;
            /** @description Why the latest connection failed, if it did. */
            last_error: string | null;
            name: string;
            /** @description Whether a later attempt gets stored results. */
            replay: boolean;
            /** @description When a gateway last tried to connect. */
            reported_at: components["schemas"]["Timestamp"];
            /** @description Its results are untrusted input. */
            untrusted: boolean;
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
            note: string | null;
            output: components["schemas"]["TaskOutput"];
            /** Format: uuid */
            task_id: string;
            /** @description Only for an agent: the recorded tool calls, oldest first. */
            tool_calls: components["schemas"]["TranscriptCall"][] | null;
        };
        /** @description A tool call of an earlier turn. */
        TranscriptCall: {
            /** @description JSON text. */
            arguments: string;
            /** @description The `toolCallId` under which the turn streamed the call, if it did. */
            call_id: string | null;
            error: string | null;
            /** @description `succeeded`, `failed`, `unknown` or `not_run`. */
            outcome: string;
            /** @description JSON text. */
            result: string | null;
            tool: string;
        };
        /** @description A page of transcripts, newest first. */
        Transcripts: {
            items: components["schemas"]["Transcript"][];
            next_cursor: string | null;
        };
        /**
         * @description Whether a task's content is trusted or comes from untrusted input.
         * @enum {string}
         */
        Trust: "internal" | "external";
        /** @description Why an untrusted task can be trusted. */
        TrustReason: {
            /** @description For the audit log. */
            reason: string;
        };
        /** @description An earlier turn of a conversation. */
        Turn: {
            description: string | null;
            files: components["schemas"]["TaskFile"][];
            payload: unknown;
            result: unknown;
            /** Format: uuid */
            task_id: string;
            title: string;
        };
        /** @description A text, reasoning or tool call of an earlier turn. */
        TurnPart: {
            /** @description JSON text. */
            arguments: string | null;
            error: string | null;
            /**
             * Format: int64
             * @description Set if `result` was cut to a string: the call's number in its turn.
             */
            number: number | null;
            /** @description `succeeded`, `failed`, `unknown` or `not_run`. */
            outcome: string | null;
            /** @description JSON text, with notes in place of base64 images and files. */
            result: string | null;
            text: string | null;
            tool: string | null;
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
            only_if: string | null;
            /** @description Whether the script starts from the base's files, although the branch has commits. */
            replaces_change: boolean;
            /** @description The text of a script to run after `setup`. */
            script: string | null;
            /** @description The title that the open pull request is to get. */
            title: string | null;
            /** @description The run's variables, for the environment of both. */
            variables: Record<string, never>;
        };
        /** @description A page of turns, newest first. */
        Turns: {
            items: components["schemas"]["Turn"][];
            next_cursor: string | null;
        };
        /** @description Which earlier turns to read. */
        TurnsRequest: {
            /** @description `next_cursor` of the previous page. */
            cursor?: string | null;
            /** Format: uuid */
            lease_token: string;
        };
        /** @description The texts of an issue's turn, including those that are withheld from its task. */
        TurnTexts: {
            description: string | null;
            /** @description The withheld errors, by attempt. Requires the right to read prompts. */
            errors: {
                [key: string]: string;
            };
            last_error: string | null;
            result: unknown;
            /** @description The text of its last proposal. */
            summary: string | null;
        };
        /** @description Why a task's cost is expected. */
        UnflagReason: {
            reason: string;
        };
        /** @description A tool that is neither wrapped nor on a tool server, so that every attempt runs it again. */
        UnrecordedTool: {
            explanation: string;
            tool: string;
        };
        /** @description A `once` call that the runner's last save may lack. */
        UnsavedCall: {
            /** @description JSON text, cut at 2,000 characters. */
            arguments: string;
            outcome: string;
            tool: string;
        };
        /**
         * @description Spend and usage. A field is null if the results are not grouped by it, or if the spend had no
         *     agent, workflow or task.
         */
        Usage: {
            agent?: string | null;
            /** Format: uuid */
            agent_id?: string | null;
            /**
             * Format: int64
             * @description How many calls were settled.
             */
            calls: number;
            /**
             * Format: date
             * @description The day, in UTC.
             * @example 2026-01-31
             */
            day?: string | null;
            kind?: string | null;
            /** Format: double */
            quantity?: number | null;
            service?: string | null;
            /** Format: uuid */
            service_id?: string | null;
            spent_usd: components["schemas"]["Usd"];
            /** @description Null if the row reports money, not usage. */
            unit?: string | null;
            workflow?: string | null;
            /** Format: uuid */
            workflow_id?: string | null;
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
        /** @description A user's account. */
        User: {
            /** @description `provider` and `providers`: how the user signs in. */
            app_metadata: Record<string, never>;
            /** @example authenticated */
            aud: string;
            /** Format: date-time */
            created_at: string;
            email: string;
            /** Format: date-time */
            email_confirmed_at?: string | null;
            /** Format: uuid */
            id: string;
            identities: Record<string, never>[];
            is_anonymous: boolean;
            /** Format: date-time */
            last_sign_in_at?: string | null;
            /** @description An address that is still to be confirmed. */
            new_email?: string | null;
            /** @description Always empty. */
            phone: string;
            /**
             * @description The same for all users. See `GET /api/me` for the user's role.
             * @example authenticated
             */
            role: string;
            /** Format: date-time */
            updated_at?: string | null;
            /** @description User-defined metadata. Never used for authorization. */
            user_metadata: Record<string, never>;
        };
        /** @description Changes to one's own account; omitted fields are unchanged. */
        UserChanges: {
            /**
             * Format: password
             * @description Required to change the password, unless the session began within the last 15 minutes. If it
             *     is given, a new email address need not be confirmed from the old address.
             */
            current_password?: string | null;
            /** @description Members to add or replace; null removes one. At most 4 KiB in all. */
            data?: Record<string, never> | null;
            email?: string | null;
            /**
             * Format: password
             * @description 8 to 1,000 characters.
             */
            password?: string | null;
        };
        /** @description A user's role, keys and spending in one project. */
        UserProject: {
            /**
             * Format: int64
             * @description Personal gateway keys that are neither revoked nor expired.
             */
            keys: number;
            project: string;
            role: components["schemas"]["AppRole"] | null;
            /** @description Spent by their personal keys and their tasks in this month (UTC). */
            spent_usd: components["schemas"]["Usd"];
        };
        /**
         * @description `verified`: the commands pass, the old tests pass on the new code, no test of the base is
         *     missing, and inferred commands cover the change. `tests_changed`: it passes with its own tests,
         *     but fails or drops old ones. `unproven`: the commands pass, but other evidence is missing.
         *     `no_new_failures`: only tests fail that also fail on the base. `not_run`: there is no complete
         *     record.
         * @enum {string}
         */
        Verdict: "verified" | "tests_changed" | "unproven" | "no_new_failures" | "failed" | "not_run";
        /** @description The result that devart derives from a runner's record. */
        Verification: {
            /** @description The name of the agent whose runner ran the commands. */
            agent: string | null;
            /**
             * @description Whether every failed command also failed without the change. The change may still have
             *     broken more.
             */
            also_fails_without_change: boolean;
            commands: components["schemas"]["VerificationRun"][];
            /**
             * @description Whose commands apply: those of the `repository`, those that the requester of the
             *     `assignment` chose, or `inferred` ones. Null without any.
             */
            commands_from: string | null;
            /** @description The failed run of a flaky verification, including its goal. */
            earlier_commands: components["schemas"]["VerificationRun"][] | null;
            /**
             * @description The existing test files that the branch edits, renames or deletes, and its new or changed
             *     settings for tests. They are recognized by their paths.
             */
            edited_tests: string[];
            /** @description The first failures of that run. Empty for a caller who may not read prompts. */
            failed_old_tests: components["schemas"]["FailedTest"][];
            /** @description The first of them. Empty for a caller who may not read prompts. */
            failed_tests: components["schemas"]["FailedTest"][];
            goal: components["schemas"]["VerifiedGoal"] | null;
            /** @description Whether the verdict is `no_new_failures`. */
            has_no_new_failures: boolean;
            /** @description Whether the tree passed only after it had failed. It is then `unproven`. */
            is_flaky: boolean;
            /** @description Whether the verdict is `verified`. */
            is_verified: boolean;
            /** @description The same for the tests that ran on the base, and are missing or skipped. */
            missing_tests: string[];
            /** @description What inferred commands leave untested, or why they were dropped. */
            not_covered: string[];
            old_test_commands: components["schemas"]["VerificationRun"][];
            old_tests: components["schemas"]["OldTests"] | null;
            /** @description The same scripts on the base. Null if the change is verified. */
            parent_commands: components["schemas"]["VerificationRun"][] | null;
            /** @description Whether it is verified, and the reports name every test. */
            ran_same_tests: boolean;
            /**
             * @description Why the verdict is `tests_changed`, `unproven` or `not_run`. The last lists no runs, unless
             *     a goal was to run.
             */
            reason: string | null;
            /** @description The paths that those repairs changed. */
            repaired_paths: string[];
            /**
             * Format: int32
             * @description How often the agent was asked to repair a failure.
             */
            repairs: number;
            status: components["schemas"]["VerificationStatus"];
            /** @description The findings about the tests in sentences, with only counts. */
            summary: string | null;
            tests: components["schemas"]["TestCounts"] | null;
            tree: string | null;
            /** @description The `edited_tests`, if the verdict is `tests_changed` or `unproven`. */
            unchecked_test_changes: string[];
            /** @description The files of the branch's diff that inferred commands do not cover. */
            uncovered_paths: string[];
            verdict: components["schemas"]["Verdict"];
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
        /**
         * @description What the commands did. It is `passed` for the verdicts `verified`, `tests_changed` and
         *     `unproven`.
         * @enum {string}
         */
        VerificationStatus: "passed" | "failed" | "not_verified";
        /** @description The goal's result on a proposed tree. */
        VerifiedGoal: {
            command: string;
            /** Format: int32 */
            exit_code: number | null;
            /** @description False if the pull request already existed. */
            is_required: boolean;
            /** @description Null for a caller who may not read prompts. */
            output: string | null;
            /** @description As for a script's run. */
            output_file: string | null;
            /** @description Why it is broken, such as a timeout. */
            problem: string | null;
            /** Format: double */
            seconds: number | null;
            status: components["schemas"]["GoalStatus"];
        };
        /** @description A named command that checks a change. */
        VerifyCommand: {
            command: string;
            name: string;
        };
        /**
         * @description An approver's vote.
         * @enum {string}
         */
        Vote: "approve" | "substitute" | "reject" | "revise" | "delegate" | "same_work" | "same_work_everywhere" | "other_work" | "use_earlier" | "run_again" | "stop";
        /** @description Whether a task waits. */
        Wait: {
            /** @description Why it is over: `reason` is event, time, children, approval, answer or expired. */
            outcome: unknown;
            /** Format: uuid */
            task_id: string;
            /**
             * @description True: the agent has lost the task, which is requeued when the wait ends. False: the wait is
             *     over and the agent continues.
             */
            waiting: boolean;
        };
        /** @description The number of inbox items of one kind. */
        WaitingCount: {
            /**
             * Format: int64
             * @description Capped at 1000.
             */
            items: number;
            /** @description As in the inbox. */
            kind: string;
        };
        /** @description An assignment's open pull request, on which no agent works. */
        WaitingPullRequest: {
            /** Format: uuid */
            assignment_id: string;
            campaign: string | null;
            /**
             * Format: int32
             * @description Null for a branch on the host `git`.
             */
            number: number | null;
            reason: string | null;
            repository: string;
            since: components["schemas"]["Timestamp"] | null;
            /** @description As in an assignment's `waiting`. */
            state: string;
            url: string | null;
            waits_for: string | null;
        };
        /** @description Open pull requests, those that have waited longest first. */
        WaitingPullRequests: {
            items: components["schemas"]["WaitingPullRequest"][];
        };
        /**
         * @description Spend wasted on failed and recovered attempts, for one kind of task. Saved steps are reused by
         *     the next attempt, so they count only if the task failed permanently.
         */
        Waste: {
            kind: string;
            /** Format: int64 */
            tasks: number;
            total_usd: components["schemas"]["Usd"];
            wasted_percent: components["schemas"]["Usd"];
            wasted_usd: components["schemas"]["Usd"];
        };
        /** @description An incoming webhook delivery. */
        WebhookDelivery: {
            /**
             * @description The action that the event reports.
             * @example opened
             */
            action?: string | null;
            /** @description The sender's ID for the delivery. */
            delivery_id: string;
            /** @example pull_request */
            event: string;
            /** Format: uuid */
            id: string;
            /** Format: int32 */
            pull_number?: number | null;
            /** @description Why it was ignored, or not handled according to its repository's rule. */
            reason?: string | null;
            received_at: components["schemas"]["Timestamp"];
            redelivery_asked_at?: components["schemas"]["Timestamp"] | null;
            /** @example octocat/hello-world */
            repository?: string | null;
            /** @example github */
            source: string;
            /** @description `accepted` or `ignored`. */
            status: string;
            /** @description The event's subject, if a task can be created from it. */
            subject?: string | null;
            /**
             * Format: uuid
             * @description The task that was created from it.
             */
            task_id?: string | null;
        };
        /** @description A URL that receives a project's events. */
        WebhookEndpoint: {
            created_at: components["schemas"]["Timestamp"];
            disabled_reason: string | null;
            /**
             * Format: uuid
             * @description Only in the response that creates it: another endpoint of the project with the same URL.
             */
            duplicate_of: string | null;
            events: string[];
            failing_since: components["schemas"]["Timestamp"] | null;
            format: components["schemas"]["WebhookFormat"];
            /** Format: uuid */
            id: string;
            /** @description The signing secret. Null except in the response that creates or rotates it. */
            secret: string | null;
            status: components["schemas"]["WebhookEndpointStatus"];
            /** @description The path of a Slack URL is hidden. */
            url: string;
        };
        /** @description Changes to an endpoint. An omitted field keeps its value. */
        WebhookEndpointChanges: {
            enabled?: boolean | null;
            events?: string[] | null;
            url?: string | null;
        };
        /** @description All endpoints of a project. */
        WebhookEndpoints: {
            items: components["schemas"]["WebhookEndpoint"][];
        };
        /**
         * @description An endpoint is failing from a failed delivery until the next successful one.
         * @enum {string}
         */
        WebhookEndpointStatus: "active" | "failing" | "disabled";
        /**
         * @description The request body that an endpoint receives.
         * @enum {string}
         */
        WebhookFormat: "json" | "slack";
        /** @description One event for one endpoint. */
        WebhookMessage: {
            created_at: components["schemas"]["Timestamp"];
            /** @description The event's data, without the project, link and alert sentence that are added when sending. */
            data: unknown;
            /** @description The latest 20, newest first. */
            deliveries: components["schemas"]["OutgoingDelivery"][];
            /**
             * Format: uuid
             * @description The header `webhook-id`.
             */
            id: string;
            next_attempt_at: components["schemas"]["Timestamp"] | null;
            status: components["schemas"]["WebhookMessageStatus"];
            type: string;
        };
        /**
         * @description A message has failed when it has no retries left.
         * @enum {string}
         */
        WebhookMessageStatus: "pending" | "delivered" | "failed";
        /** @description An item with its manifest. */
        WholeItem: components["schemas"]["Item"] & {
            /**
             * @description The workflow's definition, or the agent's capabilities, requirements, configuration and
             *     program location.
             */
            manifest: unknown;
        };
        /** @description Why a task has not finished. */
        Why: {
            /**
             * Format: uuid
             * @description The pending approval.
             */
            approval_id: string | null;
            concurrency: components["schemas"]["Concurrency"] | null;
            /** @description The last ten tool calls that policies denied, oldest first. */
            denials: components["schemas"]["Denial"][];
            /** @description The last five warnings about the files that tool calls found. */
            file_warnings: components["schemas"]["FileWarning"][];
            /** @description The things that the task is waiting on; at most ten of each kind. */
            movers: components["schemas"]["Mover"][];
            /** @description The differences between attempts, oldest first. */
            replay_changes: components["schemas"]["ReplayChange"][];
            /** @description The last five attempts that paid again for model calls of an earlier attempt. */
            replay_misses: components["schemas"]["ReplayMiss"][];
            /** @description When the wait began (RFC 3339). */
            since: string | null;
            /** @description The time since which no live agent could claim the task (RFC 3339). */
            starved_since: string | null;
            status: components["schemas"]["TaskStatus"];
            /** @description The stops and pauses that block it. */
            stops: components["schemas"]["StopInForce"][];
            /** Format: uuid */
            task_id: string;
            /** @description Whether the task may contain untrusted input. */
            trust: components["schemas"]["Trust"];
            /** @description The tools that the model called, and of which the task has no recorded call. */
            unrecorded_tools: components["schemas"]["UnrecordedTool"][];
            /** @description When the wait ends at the latest (RFC 3339). */
            until: string | null;
            /** @description A one-sentence explanation. */
            why: string;
        };
        /** @description A version of a workflow. */
        Workflow: {
            created_at: components["schemas"]["Timestamp"];
            /** Format: uuid */
            created_by: string | null;
            /** @description The original definition. */
            definition: unknown;
            description: string | null;
            /** Format: uuid */
            id: string;
            /** @description Whether it can be started. */
            is_active: boolean;
            name: string;
            /**
             * Format: int32
             * @description Timeout of a run, excluding time spent waiting for approval.
             */
            timeout_seconds: number | null;
            /** @description The JSON Schema of a run's variables. */
            variables_schema: unknown;
            /** Format: int32 */
            version: number;
        };
        /** @description Whether a version can be started. */
        WorkflowActivation: {
            active: boolean;
        };
        /** @description Task outcomes and spending in one hour. */
        WorkHour: {
            /**
             * Format: int64
             * @description How many tasks were done.
             */
            done: number;
            /**
             * Format: int64
             * @description How many failed permanently.
             */
            failed: number;
            /** @description The start of the hour. */
            hour: components["schemas"]["Timestamp"];
            spent_usd: components["schemas"]["Usd"];
        };
        /** @description The saved state of a workspace. */
        Workspace: {
            /** @description Its archives, in order. */
            changes: string[];
            files: components["schemas"]["WorkspaceFile"][];
            /** @description The archives may have changes that `files` does not show. */
            is_truncated: boolean;
            name: string;
            /** @description RFC 3339. */
            saved_at: string | null;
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
        /** @description A request to open a workspace. */
        WorkspaceOpening: {
            /** Format: uuid */
            lease_token: string;
            /** @description The folder to record, if the workspace has none yet. */
            path?: string | null;
            /** @description Allows the response `pending`. */
            wait?: boolean | null;
        };
        /** @description What is left of the task's 1 GiB of archives. */
        WorkspaceRoom: {
            /** Format: int64 */
            room_bytes: number;
        };
        /** @description The workspaces of a task. */
        Workspaces: {
            items: components["schemas"]["Workspace"][];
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
        /** @description The location of the written files. */
        WrittenFiles: {
            path: string;
        };
        /** @description The reason for yanking a version. */
        Yank: {
            /** @description Shown to users. */
            reason?: string | null;
        };
    };
    responses: never;
    parameters: never;
    requestBodies: never;
    headers: never;
    pathItems: never;
}
export type $defs = Record<string, never>;

