FROM python:3.15-slim

WORKDIR /agent
# Dependencies first, so that a change to the agent rebuilds one layer.
COPY vendor vendor
COPY requirements.txt .
RUN pip install --no-cache-dir --disable-pip-version-check -r requirements.txt

RUN useradd --system agent
USER agent
COPY agent.py .

ENV PYTHONUNBUFFERED=1
# SIGTERM lets running tasks finish. Allow time for that: docker stop -t 300.
CMD ["python", "agent.py"]
