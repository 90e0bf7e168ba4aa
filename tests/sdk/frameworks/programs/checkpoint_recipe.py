"""An agent that stores LangGraph's checkpoints by itself."""


def run_or_resume(graph, task, thread_id, state, **options):
    """Resume the graph if this task wrote the thread's last checkpoint."""
    config = {"configurable": {"thread_id": thread_id}, "metadata": {"devart_task": task.id}}
    resumes = (graph.get_state(config).metadata or {}).get("devart_task") == task.id
    return graph.invoke(None if resumes else state, config, durability="sync", **options)
