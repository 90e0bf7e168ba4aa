/** A panel of dashboards/grafana, by its id there. */
export interface Panel {
  id: number;
  title: string;
  /** Of 24 columns. */
  width: number;
  /** In rows of the dashboard's grid. */
  height: number;
}

export interface Dashboard {
  uid: string;
  /** In its address; Grafana finds it by the uid. */
  name: string;
  panels: Panel[];
}

export const tasks: Dashboard = {
  uid: "devart-tasks",
  name: "tasks",
  panels: [
    { id: 2, title: "Finished", width: 4, height: 4 },
    { id: 3, title: "Failed", width: 4, height: 4 },
    { id: 4, title: "Average task cost", width: 4, height: 4 },
    { id: 5, title: "Spent", width: 4, height: 4 },
    { id: 6, title: "Waiting now", width: 4, height: 4 },
    { id: 7, title: "Longest wait now", width: 4, height: 4 },
    { id: 9, title: "Task throughput", width: 16, height: 9 },
    { id: 10, title: "Agent status", width: 8, height: 9 },
    { id: 11, title: "Waiting tasks by priority", width: 8, height: 9 },
    { id: 12, title: "Open tasks by status", width: 8, height: 9 },
    { id: 13, title: "Waiting time", width: 8, height: 9 },
    { id: 15, title: "Money spent per service", width: 24, height: 9 },
    { id: 16, title: "Budgets of services", width: 14, height: 9 },
    { id: 17, title: "Other budgets", width: 10, height: 9 },
    { id: 18, title: "Cost by task kind", width: 10, height: 9 },
    { id: 19, title: "Forecast", width: 14, height: 9 },
    { id: 20, title: "Outliers", width: 16, height: 8 },
    { id: 21, title: "Knowledge backlog", width: 8, height: 8 },
    { id: 22, title: "Sandboxes by status", width: 8, height: 8 },
    { id: 23, title: "Cost of sandboxes", width: 16, height: 8 },
    { id: 24, title: "Model calls", width: 24, height: 8 },
  ],
};

export const operations: Dashboard = {
  uid: "devart-operations",
  name: "operations",
  panels: [
    { id: 2, title: "Messages in the outbox", width: 12, height: 8 },
    { id: 3, title: "Oldest waiting message", width: 12, height: 8 },
    { id: 4, title: "Delivered messages", width: 8, height: 8 },
    { id: 5, title: "Retried and dead-lettered messages", width: 8, height: 8 },
    { id: 6, title: "Time until delivery", width: 8, height: 8 },
    { id: 8, title: "Requests", width: 12, height: 8 },
    { id: 9, title: "Share of failed requests", width: 12, height: 8 },
    { id: 10, title: "Request latency", width: 8, height: 8 },
    { id: 11, title: "Slowest routes", width: 8, height: 8 },
    { id: 12, title: "Database connections of the API", width: 4, height: 8 },
    { id: 13, title: "Waiting claims", width: 4, height: 8 },
    { id: 15, title: "RabbitMQ", width: 6, height: 8 },
    { id: 16, title: "Failed connections to RabbitMQ", width: 9, height: 8 },
    { id: 17, title: "Messages to Telegram", width: 9, height: 8 },
  ],
};
