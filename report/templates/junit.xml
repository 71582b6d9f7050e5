<?xml version="1.0" encoding="UTF-8"?>
{%- set failures = search.failures|length %}
<testsuites name="atomfix check">
  <testsuite name="{{ search.program }}" tests="{{ failures or 1 }}" failures="{{ failures }}" errors="{{ 1 if error else 0 }}" time="{{ search.seconds|round(3) }}">
    {%- for failure in search.failures %}
    <testcase classname="{{ search.program }}" name="{{ failure.kind }} at {{ failure.location }}">
      <failure type="{{ failure.kind }}" message="{{ failure.message }}">in {{ failure.count }} of {{ search.schedules }} schedules
{% for line in failure.details %}{{ line }}
{% endfor %}{% if failure.replay %}to reproduce: {{ failure.replay }}{% endif %}</failure>
    </testcase>
    {%- else %}
    <testcase classname="{{ search.program }}" name="schedules" time="{{ search.seconds|round(3) }}">{% if error %}<error message="{{ error }}"/>{% endif %}</testcase>
    {%- endfor %}
    <system-out>{{ search.schedules }} schedules, covering {{ search.coverage }}
{% for note in search.notes %}{{ note }}
{% endfor %}</system-out>
  </testsuite>
</testsuites>
